/** A client that stores an admission rule is told that it has no effect. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startTestServer, type TestServer } from './harness.ts'

const ADMISSION = '/apis/admissionregistration.k8s.io/v1'
const ENFORCE = 'pod-security.kubernetes.io/enforce'

let server: TestServer
beforeAll(async () => {
  server = await startTestServer()
})
afterAll(() => server.close())

it.each([
  ['ValidatingWebhookConfiguration', 'validatingwebhookconfigurations', {}],
  ['MutatingWebhookConfiguration', 'mutatingwebhookconfigurations', {}],
  ['ValidatingAdmissionPolicy', 'validatingadmissionpolicies', { spec: { validations: [{ expression: 'false' }] } }],
])('warns when a %s is created, patched or applied', async (kind, plural, fields) => {
  const path = `${ADMISSION}/${plural}`
  const named = (name: string) => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name },
    ...fields,
  })
  const replies = [
    await server.post(`${path}?fieldValidation=Strict`, named('a')),
    await server.patch(`${path}/a`, { metadata: { labels: { a: 'b' } } }),
    await server.patch(`${path}/b?fieldManager=test`, named('b'), 'apply-patch+yaml'),
  ]
  expect(replies.map(({ status }) => status)).toEqual([201, 200, 201])
  for (const { headers } of replies)
    expect(headers.warning).toMatch(new RegExp(`${kind} .* is stored but not enforced`))
})

it('warns when a namespace gets a Pod Security level that restricts', async () => {
  const label = async (labels: object) =>
    (await server.patch('/api/v1/namespaces/strict', { metadata: { labels } })).headers.warning
  const created = await server.post('/api/v1/namespaces', {
    metadata: { name: 'strict', labels: { [ENFORCE]: 'baseline' } },
  })
  expect(created.headers.warning).toContain(`${ENFORCE}=baseline is stored but not enforced`)
  expect(await label({ [ENFORCE]: 'restricted' })).toContain(`${ENFORCE}=restricted`)
  expect(await label({ other: 'label' })).toBeUndefined()
  expect(await label({ [ENFORCE]: 'privileged' })).toBeUndefined()
})
