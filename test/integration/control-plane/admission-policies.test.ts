/** What the recorded answers cannot show of admission policies: audit annotations, other versions, and stored policies. */
import { afterEach, expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import type { ControlPlaneOptions } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { CRDS, crd, crdVersion } from '../../conformance/scenarios/objects.ts'
import { ADMISSION, type Json, on, paramsOf, refTo, rule } from '../../conformance/scenarios/policy-objects.ts'
import { readFromRoot } from '../../support/harness/manual.ts'
import { startTestServer, type TestServer } from './harness.ts'

const CONFIGMAPS = '/api/v1/namespaces/default/configmaps'
const POLICIES = `${ADMISSION}/validatingadmissionpolicies`

let server: TestServer
async function start(options: Partial<ControlPlaneOptions> = {}): Promise<void> {
  server = await startTestServer(options)
}
afterEach(async () => {
  await server.close()
  expect(server.errors).toEqual([])
})

async function create(path: string, name: string, spec: Json): Promise<void> {
  const { status, text } = await server.post(path, { metadata: { name }, spec })
  expect(status, text).toBe(201)
}

async function validate(name: string, spec: Json, binding: Json = {}): Promise<void> {
  await create(POLICIES, name, { ...on(rule('configmaps')), ...spec })
  await create(`${ADMISSION}/validatingadmissionpolicybindings`, name, {
    policyName: name,
    validationActions: ['Deny'],
    ...binding,
  })
}

async function mutate(name: string, expression: string, spec: Json = {}): Promise<void> {
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }]
  await create(`${ADMISSION}/mutatingadmissionpolicies`, name, {
    ...on(rule('configmaps')),
    reinvocationPolicy: 'Never',
    mutations,
    ...spec,
  })
  await create(`${ADMISSION}/mutatingadmissionpolicybindings`, name, { policyName: name })
}

const write = (name: string, data: Json = {}) => server.post(CONFIGMAPS, { metadata: { name }, data })
const lastAnnotations = async () =>
  JSON.parse((await server.get('/logs/audit.log')).text.trim().split('\n').at(-1)!).annotations

it('audits a failed validation and the annotations of all parameters', async () => {
  await start()
  for (const name of ['b', 'a']) await server.post(CONFIGMAPS, { metadata: { name, labels: { limit: 'yes' } } })
  await validate(
    'p',
    {
      ...paramsOf('ConfigMap'),
      validations: [{ expression: 'true' }, { expression: 'false', message: 'no' }],
      auditAnnotations: [
        { key: 'params', valueExpression: 'string(params.metadata.name)' },
        { key: 'none', valueExpression: 'null' },
      ],
    },
    { validationActions: ['Audit'], ...refTo({ selector: { matchLabels: { limit: 'yes' } } }) },
  )
  expect((await write('c')).status).toBe(201)
  expect(await lastAnnotations()).toEqual({
    'p/params': 'a, b',
    'validation.policy.admission.k8s.io/validation_failure':
      '[{"message":"no","policy":"p","binding":"p","expressionIndex":1,"validationActions":["Audit"]}]',
  })
})

it('audits a pod that violates the audit level', async () => {
  await start()
  await server.patch('/api/v1/namespaces/default', {
    metadata: { labels: { 'pod-security.kubernetes.io/audit': 'baseline' } },
  })
  await create('/api/v1/namespaces/default/pods', 'a', { hostPID: true, containers: [{ name: 'a', image: 'a' }] })
  expect(await lastAnnotations()).toEqual({
    'pod-security.kubernetes.io/audit-violations':
      'would violate PodSecurity "baseline:latest": host namespaces (hostPID=true)',
    'pod-security.kubernetes.io/enforce-policy': 'privileged:latest',
  })
})

it('follows each change of a policy at once, and never keeps a policy from being removed', async () => {
  await start()
  const everything = on(rule('*', { operations: ['*'] }))
  await validate('p', { ...everything, validations: [{ expression: 'false', message: 'first' }] })
  expect((await write('a')).json.message).toContain('first')
  await server.patch(`${POLICIES}/p`, { spec: { validations: [{ expression: 'false', message: 'second' }] } })
  expect((await write('a')).json.message).toContain('second')
  expect((await server.delete(`${POLICIES}/p`)).status).toBe(200)
  expect((await write('a')).status).toBe(201)
})

it('reinvokes a policy that asks for it after a later one, and validates the result', async () => {
  await start()
  const copy = (key: string) => `Object{data: {"${key}": object.data.a}}`
  await mutate('a-again', copy('again'), { reinvocationPolicy: 'IfNeeded' })
  await mutate('b-once', copy('once'))
  await mutate('c-change', 'Object{data: {"a": "new"}}')
  await validate('p', { validations: [{ expression: 'object.data.again == "new"' }] })
  expect((await write('a', { a: 'old' })).json.data).toEqual({ a: 'new', again: 'new', once: 'old' })
})

it('shows an object in the version that the policy names', async () => {
  await start()
  const onV1 = on(rule('horizontalpodautoscalers', { apiVersions: ['v1'] }))
  await mutate('m', 'Object{spec: Object.spec{targetCPUUtilizationPercentage: 50}}', onV1)
  await validate('v', {
    ...onV1,
    validations: [
      {
        expression: 'request.kind.version == "v1" && request.requestKind.version == "v2" && !has(object.spec.metrics)',
      },
    ],
  })
  const spec = { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' } }
  const { json } = await server.post('/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', {
    metadata: { name: 'a' },
    spec,
  })
  expect(json).toMatchObject({ spec: { metrics: [{ resource: { target: { averageUtilization: 50 } } }] } })
})

it('takes parameters of a kind that is defined after the policy', async () => {
  await start()
  const validations = [{ expression: 'size(object.data) <= params.max' }]
  await validate('p', { ...paramsOf('Limit', 'example.com/v1'), validations }, refTo({ name: 'keys' }))
  expect((await write('a', { a: '' })).json.message).toContain('failed to find resource referenced by paramKind')
  const versions = [crdVersion('v1', { max: { type: 'integer' } })]
  await server.post(CRDS, crd({ group: 'example.com', plural: 'limits', kind: 'Limit', versions }))
  const limit = { apiVersion: 'example.com/v1', kind: 'Limit', metadata: { name: 'keys' }, max: 1 }
  await server.eventually(
    () => server.post('/apis/example.com/v1/namespaces/default/limits', limit),
    ({ status }) => status === 201,
  )
  expect((await write('a', { a: '' })).status).toBe(201)
  expect((await write('b', { a: '', b: '' })).status).toBe(422)
})

it('serves policies that were stored before they were validated', async () => {
  const stored = (plural: string, kind: string, name: string, spec: Json) => ({
    resource: `${plural}.admissionregistration.k8s.io`,
    object: { apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name, generation: 1 }, spec },
  })
  const specs = {
    broken: { ...on(rule('configmaps')), validations: [{ expression: '1 +' }] },
    unconstrained: { validations: [{ expression: 'false' }] },
  }
  await start({
    initialObjects: () =>
      Object.entries(specs).flatMap(([name, spec]) => [
        stored('validatingadmissionpolicies', 'ValidatingAdmissionPolicy', name, spec),
        stored('validatingadmissionpolicybindings', 'ValidatingAdmissionPolicyBinding', name, {
          policyName: name,
          validationActions: ['Deny'],
        }),
      ]),
  })
  expect((await write('a')).json.message).toContain("'broken' denied request: compilation error: compilation failed")
  await server.eventually(
    () => server.get(`${POLICIES}/broken`),
    ({ json }) => json.status?.observedGeneration === 1,
  )
  expect((await server.patch(`${POLICIES}/broken`, { spec: { failurePolicy: 'Ignore' } })).status).toBe(200)
  expect((await write('a')).status).toBe(201)
})

it("enforces the policy that confines Kobe's own operator", async () => {
  await start()
  const objects = parseAllDocuments(readFromRoot('deploy/rbac/vkobe.yaml')).map((document) => document.toJS())
  const [policy, binding] = objects.filter(({ kind }) => kind.startsWith('ValidatingAdmissionPolicy'))
  await validate(policy.metadata.name, policy.spec, binding.spec)
  const [, user = ''] = /'(system:serviceaccount:.*)'/.exec(policy.spec.matchConditions[0].expression) ?? []
  const headers = { 'impersonate-user': user, 'impersonate-group': 'system:masters' }
  const labels = { 'kobe.kunobi.ninja/member-namespace': 'a', 'pod-security.kubernetes.io/enforce': 'baseline' }
  const namespace = async (name: string) =>
    (await server.post('/api/v1/namespaces', { metadata: { name, labels } }, { headers })).status
  expect([await namespace('vkobe-a'), await namespace('other')]).toEqual([201, 403])
})

it.each([
  [{ variables: [null], validations: [null], auditAnnotations: [null], matchConditions: [null] }],
  [{ paramKind: {}, matchConstraints: { resourceRules: [null] }, validations: [{ expression: null }] }],
  [undefined],
])('refuses the incomplete spec %j', async (spec) => {
  await start()
  for (const plural of ['validatingadmissionpolicies', 'mutatingadmissionpolicies']) {
    const { status, text } = await server.post(`${ADMISSION}/${plural}`, {
      metadata: { name: 'a' },
      spec: spec && { mutations: [null], ...spec },
    })
    expect(status, text).toBe(422)
  }
})
