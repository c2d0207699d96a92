/** What the recorded answers cannot show of admission webhooks: concurrent writes, the server's own controllers, and Services. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { ControlPlaneOptions } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import {
  configuration,
  MUTATING,
  machinesCrd,
  rule,
  startWebhookServer,
  VALIDATING,
  type WebhookServer,
  webhookAt,
} from '../../support/fakes/admission-server.ts'
import { CONFIGMAPS, configMap, startTestServer, type TestServer } from './harness.ts'

const SERVICES = '/api/v1/namespaces/default/services'
const PATIENT = { timeout: 20_000 }

let server: TestServer
let hooks: WebhookServer
/** The path `/gate` answers when this resolves, and `/switch` while `isAllowing` is true. */
let gate: PromiseWithResolvers<void>
let isAllowing: boolean

async function start(webhooks: ControlPlaneOptions['webhooks'] = {}): Promise<void> {
  server = await startTestServer({ webhooks: { allow: ['127.0.0.1'], ...webhooks } })
}

beforeEach(async () => {
  gate = Promise.withResolvers()
  isAllowing = false
  hooks = await startWebhookServer({
    gate: async ({ object, oldObject }) => {
      if ((object ?? oldObject).metadata.annotations?.wait) await gate.promise
      return { allowed: true }
    },
    switch: () => ({ allowed: isAllowing }),
    endless: () => ({ allowed: true, warnings: ['x'.repeat(9 * 1024 * 1024)] }),
  })
})

afterEach(async () => {
  await server.close()
  await hooks[Symbol.asyncDispose]()
  expect(server.errors).toEqual([])
})

async function validateWith(path: string, fields: object = {}): Promise<void> {
  expect(
    (await server.post(VALIDATING, configuration('Validating', path, [webhookAt(hooks, path, fields)]))).status,
  ).toBe(201)
}

const calls = (count: number) => expect.poll(() => hooks.received.length, PATIENT).toBe(count)
const WAIT = { annotations: { wait: 'yes' } }

describe('a write that waits for a webhook', () => {
  beforeEach(async () => {
    await start()
    await server.post(CONFIGMAPS, configMap('a'))
  })

  it('holds up nobody, and a patch is applied and admitted again if its object has changed', async () => {
    await validateWith('gate', { rules: [rule('configmaps', '*')] })
    const slow = server.patch(`${CONFIGMAPS}/a`, { metadata: WAIT, data: { slow: '1' } })
    await calls(1)
    expect((await server.patch(`${CONFIGMAPS}/a`, { data: { quick: '1' } })).status).toBe(200)
    gate.resolve()
    expect((await slow).json.data).toEqual({ slow: '1', quick: '1' })
    expect(hooks.received.at(-1)?.review.request.object.data).toEqual({ slow: '1', quick: '1' })
  })

  it('conflicts if it names the resourceVersion that it has read', async () => {
    await validateWith('gate', { rules: [rule('configmaps', 'UPDATE')] })
    const { resourceVersion } = (await server.get(`${CONFIGMAPS}/a`)).json.metadata
    const slow = server.put(`${CONFIGMAPS}/a`, configMap('a', {}, { ...WAIT, resourceVersion }))
    await calls(1)
    await server.patch(`${CONFIGMAPS}/a`, { data: { quick: '1' } })
    gate.resolve()
    expect((await slow).status).toBe(409)
  })

  it('does not delete an object that has replaced the one with its UID', async () => {
    const { uid } = (await server.patch(`${CONFIGMAPS}/a`, { metadata: WAIT })).json.metadata
    await validateWith('gate', { rules: [rule('configmaps', 'DELETE')] })
    const slow = server.delete(`${CONFIGMAPS}/a`, { preconditions: { uid } })
    await calls(1)
    await server.delete(`${VALIDATING}/gate`)
    await server.delete(`${CONFIGMAPS}/a`)
    await server.post(CONFIGMAPS, configMap('a'))
    gate.resolve()
    expect((await slow).status).toBe(409)
    expect((await server.get(`${CONFIGMAPS}/a`)).status).toBe(200)
  })

  it('creates nothing in a namespace that was deleted meanwhile', async () => {
    await server.post('/api/v1/namespaces', { metadata: { name: 'short' } })
    await validateWith('gate')
    const slow = server.post('/api/v1/namespaces/short/configmaps', configMap('b', {}, WAIT))
    await calls(1)
    await server.delete('/api/v1/namespaces/short')
    await expect.poll(async () => (await server.get('/api/v1/namespaces/short')).status, PATIENT).toBe(404)
    gate.resolve()
    expect((await slow).status).toBe(404)
  })

  it('does not take the node port of another Service, and is admitted once if nothing collides', async () => {
    await validateWith('gate', { rules: [rule('services', 'CREATE')] })
    const create = (name: string, nodePort: number) =>
      server.post(SERVICES, {
        metadata: { name, ...WAIT },
        spec: { type: 'NodePort', ports: [{ port: 80, nodePort }] },
      })
    const all = Promise.all([create('a', 30_001), create('b', 30_001), create('c', 30_002)])
    await calls(3)
    gate.resolve()
    expect((await all).map(({ status }) => status).sort()).toEqual([201, 201, 422])
    expect(hooks.received).toHaveLength(3)
  })

  it('is not let through by a failure policy when the server closes', async () => {
    await validateWith('hang', { failurePolicy: 'Ignore', timeoutSeconds: 30 })
    const slow = server.post(CONFIGMAPS, configMap('b'))
    await calls(1)
    const closing = server
    await start()
    await closing.controlPlane.close()
    expect((await slow).status).toBe(503)
  })
})

describe("the server's own controllers", () => {
  beforeEach(() => start())
  const statusOf = async (path: string) => (await server.get(path)).status

  it('ask before they collect garbage, and try again after a refusal', async () => {
    const { name, uid } = (await server.post('/api/v1/namespaces/default/secrets', { metadata: { name: 'owner' } }))
      .json.metadata
    await server.post(
      CONFIGMAPS,
      configMap('owned', {}, { ownerReferences: [{ apiVersion: 'v1', kind: 'Secret', name, uid }] }),
    )
    await validateWith('switch', { rules: [rule('configmaps', 'DELETE')] })
    await server.delete('/api/v1/namespaces/default/secrets/owner')
    await expect.poll(() => hooks.received.length, PATIENT).toBeGreaterThan(1)
    expect(hooks.received[0]?.review.request.userInfo.username).toBe(
      'system:serviceaccount:kube-system:generic-garbage-collector',
    )
    expect(await statusOf(`${CONFIGMAPS}/owned`)).toBe(200)
    isAllowing = true
    await expect.poll(() => statusOf(`${CONFIGMAPS}/owned`), PATIENT).toBe(404)
  })

  it('say why a namespace is not emptied', async () => {
    const path = '/api/v1/namespaces/held'
    await server.post('/api/v1/namespaces', { metadata: { name: 'held' } })
    await validateWith('switch', { rules: [rule('configmaps', 'DELETE')] })
    await server.delete(path)
    await expect
      .poll(async () => (await server.get(path)).json.status.conditions, PATIENT)
      .toContainEqual(
        expect.objectContaining({
          reason: 'ContentDeletionFailed',
          message: expect.stringContaining('"switch.example.com" denied'),
        }),
      )
    isAllowing = true
    await expect.poll(() => statusOf(path), PATIENT).toBe(404)
  })
})

describe('a webhook behind a Service', () => {
  const behindService = () => ({
    clientConfig: { service: { namespace: 'default', name: 'hook', path: '/deny' }, caBundle: hooks.caBundle },
  })
  async function create(webhooks?: ControlPlaneOptions['webhooks']) {
    await start(webhooks)
    await server.post(SERVICES, { metadata: { name: 'hook' }, spec: { ports: [{ port: 443 }] } })
    await validateWith('deny', behindService())
    return await server.post(CONFIGMAPS, configMap('a'))
  }

  it('is passed over with a warning if no pod serves it', async () => {
    const { status, headers } = await create()
    expect(status).toBe(201)
    expect(headers.warning).toContain(
      'was not called: no running pod serves its Service default/hook (this cluster runs no',
    )
    expect((await server.get('/logs/audit.log')).text).toContain('skipped.webhook.admission.k8s.io/')
  })

  it('fails instead on a strict server', async () => {
    expect((await create({ unserved: 'fail' })).json).toMatchObject({
      code: 500,
      message: expect.stringContaining('no endpoints available for service "hook"'),
    })
  })

  it('is called where its pods answer', async () => {
    expect((await create({ reachService: () => ({ host: '127.0.0.1', port: hooks.port }) })).status).toBe(403)
  })
})

describe('any webhook', () => {
  beforeEach(() => start())

  it.each([
    ['redirect', 'redirects are not followed'],
    ['endless', 'the response is longer than 8388608 bytes'],
  ])('fails if it answers like /%s', async (path, message) => {
    await validateWith(path)
    expect((await server.post(CONFIGMAPS, configMap('a'))).json.message).toContain(message)
    expect(hooks.received).toHaveLength(1)
  })

  it('can be removed although it denies everything', async () => {
    await validateWith('deny', {
      rules: [{ apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'], operations: ['*'] }],
    })
    expect((await server.delete(`${VALIDATING}/deny`)).status).toBe(200)
  })

  it('mutates in the order of the names of the configurations', async () => {
    for (const name of ['b', 'c', 'a'])
      await server.post(MUTATING, configuration('Mutating', name, [webhookAt(hooks, `append/${name}`)]))
    expect((await server.post(CONFIGMAPS, configMap('a', { trail: '' }))).json.data.trail).toBe('abc')
  })

  it('sees the ServiceAccount and the tolerations that a pod gets by default', async () => {
    await server.post(
      MUTATING,
      configuration('Mutating', 'pods', [webhookAt(hooks, 'allow', { rules: [rule('pods', 'CREATE')] })]),
    )
    await server.post('/api/v1/namespaces/default/pods', {
      metadata: { name: 'a' },
      spec: { containers: [{ name: 'a', image: 'a' }] },
    })
    expect(hooks.received[0]?.review.request.object.spec).toMatchObject({
      serviceAccountName: 'default',
      tolerations: { length: 2 },
    })
  })

  it('has its audit annotations in the log', async () => {
    await validateWith('warn')
    await server.post(CONFIGMAPS, configMap('a'))
    expect(JSON.parse((await server.get('/logs/audit.log')).text)).toMatchObject({
      objectRef: { resource: 'configmaps', name: 'a' },
      annotations: { 'warn.example.com/seen': 'yes' },
    })
    expect((await server.get('/logs/audit.log', { token: 'weak' })).status).toBe(403)
  })
})

it('a watch keeps the order of events while some of them are converted, and a migration stores the new version', async () => {
  await start()
  const crd = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  const machines = (version: string) => `/apis/a.example/${version}/namespaces/default/machines`
  const create = (name: string) =>
    server.post(machines('v1beta1'), {
      apiVersion: 'a.example/v1beta1',
      kind: 'Machine',
      metadata: { name },
      spec: { host: name },
    })
  await server.post(crd, machinesCrd('a.example', { url: `${hooks.url}/convert`, caBundle: hooks.caBundle }))
  await create('a')
  await create('b')
  const storage = [0, 1].map((index) => ({
    op: 'replace',
    path: `/spec/versions/${index}/storage`,
    value: index === 1,
  }))
  await server.patch(`${crd}/machines.a.example`, storage, 'json-patch+json')
  const watch = await server.watch(`${machines('v1beta2')}?watch=1`)
  await server.delete(`${machines('v1beta1')}/b`)
  await create('c')
  await server.patch(`${machines('v1beta2')}/a`, {})
  const events = await watch.until(({ length }) => length === 5)
  expect(events.map(({ type, object }) => `${type} ${object.spec.endpoint}`)).toEqual([
    'ADDED a:443',
    'ADDED b:443',
    'DELETED b:443',
    'ADDED c:443',
    'MODIFIED a:443',
  ])
  hooks.received.length = 0
  expect((await server.get(machines('v1beta2'))).json.items).toHaveLength(2)
  expect(hooks.received).toEqual([])
})
