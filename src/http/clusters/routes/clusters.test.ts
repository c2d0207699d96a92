import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { clusterNow, makeCluster } from '../../../../test/support/fixtures/http-clusters.ts'
import { createHttpWorld, type HttpWorld, NAMESPACE, TOKEN } from '../../../../test/support/harness/http-world.ts'
import { SECRETS } from '../../../api/builtin/core.ts'
import { MANAGED_CLUSTERS } from '../../../api/v1alpha1/resources.ts'

let world: HttpWorld
beforeEach(async () => {
  world = await createHttpWorld()
})
afterEach(() => world[Symbol.asyncDispose]())

const SECRET_TOKEN = 'token-of-the-cluster-9f31'
const kubeconfigOf = (user: object, cluster: object = {}): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
    clusters: [{ name: 'k', cluster: { server: 'https://10.0.0.1:6443', ...cluster } }],
    users: [{ name: 'u', user }],
  })
const KUBECONFIG = kubeconfigOf({ token: SECRET_TOKEN })
const BODY = {
  name: 'prod-1',
  kubeconfig: KUBECONFIG,
  provider: { type: 'simulated', simulated: {} },
  nodeGroups: [{ name: 'workers', type: 'worker', settings: { offering: 'small' }, maxUnavailable: '10%' }],
}
const post = (body: object, token = TOKEN) =>
  world.call('POST', '/v1/clusters', body, { authorization: `Bearer ${token}` })
const secrets = async () =>
  (await world.kube.list(SECRETS)).items.filter(({ metadata }) => metadata.name?.includes('kubeconfig'))

describe('GET /v1/clusters', () => {
  it('lists by name what the policy lets the caller view, and nothing to one without clusters in its policy', async () => {
    await world.policy('some', 'token-of-some', { clusters: [{ names: ['test-*'], verbs: ['view'] }] })
    await world.policy('none', 'token-of-none', { clusters: undefined as never })
    for (const name of ['test-b', 'prod', 'test-a']) await makeCluster(world, name)
    await world.synced()
    const names = async (token: string) => {
      const { body } = await world.call('GET', '/v1/clusters', undefined, { authorization: `Bearer ${token}` })
      return body.clusters.map(({ name }: { name: string }) => name)
    }
    expect(await names(TOKEN)).toEqual(['prod', 'test-a', 'test-b'])
    expect(await names('token-of-some')).toEqual(['test-a', 'test-b'])
    expect(await names('token-of-none')).toEqual([])
  })

  it('shows state, holder, counts, settings, capacity and the last error', async () => {
    await makeCluster(world, 'prod', {
      status: {
        state: 'Updating',
        operation: {
          name: 'rollout-1',
          uid: 'u1',
          type: 'Rollout',
          startedAt: '2026-01-01T00:00:00Z',
          from: 'Running',
          entered: 'Updating',
        },
        groups: [{ name: 'workers', type: 'worker', nodes: 5, ready: 4, outOfDate: 2, unavailable: 1 }],
        capacity: { cpu: 20, memory: '80Gi' },
        lastError: 'DrainFailed: worker-1',
      },
    })
    await world.synced()
    const { body } = await world.call('GET', '/v1/clusters')
    expect(body.clusters).toEqual([
      expect.objectContaining({
        name: 'prod',
        state: 'Updating',
        provider: 'simulated',
        operation: { name: 'rollout-1', type: 'Rollout', since: '2026-01-01T00:00:00Z' },
        groups: [
          {
            name: 'workers',
            type: 'worker',
            nodes: 5,
            ready: 4,
            outOfDate: 2,
            unavailable: 1,
            settings: { offering: 'small' },
            maxUnavailable: 1,
          },
        ],
        capacity: { cpu: 20, memory: '80Gi' },
        lastError: 'DrainFailed: worker-1',
      }),
    ])
  })
})

describe('POST /v1/clusters', () => {
  it('keeps the credentials of a registered cluster if their owner cannot be set', async () => {
    world.kube.beforeCall = ({ verb, resource }) => {
      if (verb === 'patch' && resource === 'secrets') throw new Error('the write has failed')
    }
    expect((await post(BODY)).status).toBe(500)
    expect((await world.kube.list(MANAGED_CLUSTERS)).items).toHaveLength(1)
    expect(await secrets()).toHaveLength(1)
  })

  it('refuses a provider that the operator cannot run, and stores nothing', async () => {
    const { body } = await post({ ...BODY, provider: { type: 'cloudstack' } })
    const detail = 'the operator cannot run provider cloudstack; it can run: reboot, webhook, simulated'
    expect(body).toMatchObject({ reason: 'invalid_request', field: 'provider.type', detail })
    expect(await secrets()).toEqual([])
  })

  const webhookSecret = `whsec_${btoa('k'.repeat(32))}`
  const webhook = (more: object = {}) => ({ type: 'webhook', webhook: { url: 'https://machines.test', ...more } })

  it('keeps the signing secret of a webhook in the Secret of the cluster, where no other cluster may use it', async () => {
    const answer = await post({ ...BODY, provider: webhook(), webhookSecret })
    const [secret] = await secrets()
    const secretRef = { name: secret?.metadata.name, key: 'webhook-secret' }
    const cluster = await clusterNow(world, 'prod-1')
    expect(cluster.spec.provider.webhook).toMatchObject({ secretRef })
    expect(secret?.data?.[secretRef.key]).toBe(btoa(webhookSecret))
    expect(JSON.stringify([answer.body, cluster])).not.toContain('whsec_')
    const other = await post({ ...BODY, name: 'other', provider: webhook({ secretRef }) })
    expect(other.body.field).toBe('provider.webhook.secretRef')
  })

  it.each([
    ['webhookSecret', { provider: webhook() }],
    ['webhookSecret', { provider: webhook(), webhookSecret: 'password' }],
    ['webhookSecret', { webhookSecret }],
    ['webhookCa', { provider: webhook(), webhookSecret, webhookCa: 'no PEM' }],
    ['provider.webhook.url', { provider: webhook({ url: 'machines.test' }), webhookSecret }],
    ['provider.reboot.comand', { provider: { type: 'reboot', reboot: { comand: ['true'] } } }],
  ])('refuses a wrong %s, and stores nothing', async (field, changes) => {
    expect((await post({ ...BODY, ...changes })).body).toMatchObject({ reason: 'invalid_request', field })
    expect(await secrets()).toEqual([])
  })

  it('makes the cluster, and keeps the kubeconfig in a Secret that goes with it and is shown nowhere', async () => {
    const answer = await post(BODY)
    expect(answer).toMatchObject({ status: 201, body: { name: 'prod-1', state: 'Created' } })
    const cluster = await clusterNow(world, 'prod-1')
    expect(cluster.spec).toMatchObject({ nodeTimeout: '1800s', nodeGroups: [{ maxUnavailable: '10%' }] })
    const [secret] = await secrets()
    expect(cluster.spec.connection.kubeconfigSecretRef?.name).toBe(secret?.metadata.name)
    expect(Buffer.from(secret?.data?.['kubeconfig'] ?? '', 'base64').toString()).toBe(KUBECONFIG)
    expect(secret?.metadata.ownerReferences).toMatchObject([{ kind: 'ManagedCluster', uid: cluster.metadata.uid }])
    expect((await world.call('GET', '/v1/clusters/prod-1')).status).toBe(200)
    const said = JSON.stringify([answer, await world.call('GET', '/v1/clusters/prod-1'), world.logs, cluster])
    for (const form of [SECRET_TOKEN, Buffer.from(KUBECONFIG).toString('base64')]) expect(said).not.toContain(form)
    expect(world.logs).toContainEqual(
      expect.objectContaining({
        message: 'change of a cluster',
        fields: expect.objectContaining({ ManagedCluster: 'prod-1', change: 'create', identity: 'ci' }),
      }),
    )
  })

  it('takes a Secret that is there, and the cluster of the operator itself', async () => {
    const data = { kubeconfig: Buffer.from(KUBECONFIG).toString('base64') }
    await world.kube.create(SECRETS, { metadata: { name: 'mine', namespace: NAMESPACE }, data })
    const { kubeconfig: _, ...bare } = BODY
    expect((await post({ ...bare, kubeconfigSecret: 'mine' })).status).toBe(201)
    expect((await post({ ...bare, name: 'self', inCluster: true })).status).toBe(201)
    expect((await clusterNow(world, 'prod-1')).spec.connection.kubeconfigSecretRef).toEqual({ name: 'mine' })
  })

  it('refuses a name that is taken, and leaves no second kubeconfig behind', async () => {
    await post(BODY)
    expect(await post(BODY)).toMatchObject({ status: 409, body: { reason: 'cluster_exists', field: 'name' } })
    expect(await secrets()).toHaveLength(1)
  })

  const { kubeconfig: _, ...noWay } = BODY
  const group = BODY.nodeGroups[0]
  const refused: [string, object, object][] = [
    ['a name that is no DNS label', { ...BODY, name: 'Prod_1' }, { reason: 'invalid_request', field: 'name' }],
    ['no way to reach it', noWay, { reason: 'invalid_request', field: 'kubeconfig' }],
    ['two ways to reach it', { ...BODY, inCluster: true }, { reason: 'invalid_request', field: 'kubeconfig' }],
    ['an unknown provider', { ...BODY, provider: { type: 'paper' } }, { reason: 'invalid_request' }],
    ['no group', { ...BODY, nodeGroups: [] }, { reason: 'invalid_request', field: 'nodeGroups' }],
    ['a duration that is none', { ...BODY, nodeTimeout: 'soon' }, { reason: 'invalid_request', field: 'nodeTimeout' }],
    [
      'a budget that is none',
      { ...BODY, nodeGroups: [{ ...group, maxUnavailable: 'all' }] },
      { reason: 'invalid_request', field: 'nodeGroups[0].maxUnavailable' },
    ],
    [
      'a kubeconfig that is no YAML',
      { ...BODY, kubeconfig: '{' },
      { reason: 'invalid_kubeconfig', field: 'kubeconfig' },
    ],
    ['a Secret that is not there', { ...noWay, kubeconfigSecret: 'x' }, { reason: 'invalid_kubeconfig' }],
    [
      'a Secret of the operator',
      { ...noWay, kubeconfigSecret: 'pool-ci-1-kubeconfig' },
      { reason: 'invalid_kubeconfig' },
    ],
  ]
  it('refuses what is wrong or unsafe, and makes nothing', async () => {
    await world.kube.create(SECRETS, {
      metadata: {
        name: 'pool-ci-1-kubeconfig',
        namespace: NAMESPACE,
        labels: { 'app.kubernetes.io/managed-by': 'kobe-operator' },
      },
      data: { kubeconfig: Buffer.from(KUBECONFIG).toString('base64') },
    })
    for (const [what, body, expected] of refused) {
      expect(await post(body), what).toMatchObject({ status: 422, body: expected })
    }
    expect((await world.kube.list(MANAGED_CLUSTERS)).items).toEqual([])
    expect(await secrets()).toHaveLength(1)
  })

  it("keeps a caller with a grant on some names from using the operator's access", async () => {
    await world.policy('few', 'token-of-few', {
      clusters: [{ names: ['test-*'], verbs: ['view', 'create', 'rollout'] }],
    })
    await world.synced()
    const reboot = { ...BODY, name: 'test-1', provider: { type: 'reboot', reboot: {} } }
    const inCluster = { ...reboot, kubeconfig: undefined, inCluster: true }
    for (const [request, field] of [
      [inCluster, 'inCluster'],
      [{ ...reboot, kubeconfig: undefined, kubeconfigSecret: 'prod' }, 'kubeconfigSecret'],
      [{ ...reboot, provider: { type: 'webhook', webhook: { url: 'https://machines.invalid' } } }, 'provider.type'],
      [{ ...reboot, provider: { type: 'awsAutoScaling' } }, 'provider.type'],
    ] as const) {
      const { status, body } = await post(request, 'token-of-few')
      expect([status, body.field]).toEqual([403, field])
    }
    expect((await post(reboot, 'token-of-few')).status).toBe(201)
    expect((await post({ ...inCluster, name: 'host' })).status).toBe(201)
  })

  it('needs the verb on that very name, whether or not there is such a cluster', async () => {
    await world.policy('few', 'token-of-few', { clusters: [{ names: ['test-*'], verbs: ['view', 'create'] }] })
    await makeCluster(world, 'prod-1')
    await world.synced()
    for (const name of ['prod-1', 'prod-2']) {
      const { status, body } = await post({ ...BODY, name }, 'token-of-few')
      expect([status, body.reason]).toEqual([403, 'cluster_forbidden'])
      expect(body.detail).toContain('`create`')
    }
    expect((await post({ ...BODY, name: 'test-1' }, 'token-of-few')).status).toBe(201)
  })
})

describe('PATCH /v1/clusters/:name/connection', () => {
  const RENEWED = kubeconfigOf({ token: 'renewed' })
  const replace = (kubeconfig: string, token = TOKEN) =>
    world.call('PATCH', '/v1/clusters/prod-1/connection', { kubeconfig }, { authorization: `Bearer ${token}` })
  const stored = async () => (await secrets()).map(({ data }) => atob(data?.['kubeconfig'] ?? ''))
  const OWN = { ...BODY, provider: { type: 'reboot' } }

  it.each<[string, object, ('create' | 'set')[], string, number]>([
    ['a cluster that the caller could register', OWN, ['create', 'set'], RENEWED, 200],
    ['no `set`', OWN, ['create'], RENEWED, 403],
    ['no `create`', OWN, ['set'], RENEWED, 403],
    ["a cluster with an administrator's machines", BODY, ['create', 'set'], RENEWED, 403],
    ['a proxy', OWN, ['create', 'set'], kubeconfigOf({}, { 'proxy-url': 'http://127.0.0.1:1' }), 403],
    ['a plugin', OWN, ['create', 'set'], kubeconfigOf({ exec: { command: 'true' } }), 422],
    ['another cluster', OWN, ['create', 'set'], kubeconfigOf({}, { server: 'https://127.0.0.1:1' }), 422],
  ])('with %s', async (_, ...[body, verbs, kubeconfig, status]) => {
    await world.policy('team', 'token-of-team', { clusters: [{ names: ['prod-*'], verbs: ['view', ...verbs] }] })
    await post(body)
    await world.synced()
    expect((await replace(kubeconfig, 'token-of-team')).status).toBe(status)
    expect(await stored()).toEqual([status === 200 ? RENEWED : KUBECONFIG])
  })

  it("leaves the user's own Secret as it is", async () => {
    const metadata = { name: 'my-kubeconfig', namespace: NAMESPACE }
    await world.kube.create(SECRETS, { metadata, data: { kubeconfig: btoa(KUBECONFIG) } })
    await post({ ...BODY, kubeconfig: undefined, kubeconfigSecret: metadata.name })
    await replace(RENEWED)
    expect(await stored()).toEqual([KUBECONFIG, RENEWED])
    const { spec } = await clusterNow(world, 'prod-1')
    expect(spec.connection.kubeconfigSecretRef?.name).toBe((await secrets())[1]?.metadata.name)
  })
})
