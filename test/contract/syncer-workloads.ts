/** What the syncer does for pods, claims and budgets, whichever API servers it stands between. */
import { expect, test } from 'vitest'
import { CONFIG_MAPS, EVENTS, SECRETS } from '../../src/api/builtin/core.ts'
import { NODES } from '../../src/api/builtin/node.ts'
import { PODS, type PodSpec } from '../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../src/api/builtin/policy.ts'
import { PERSISTENT_VOLUMES, STORAGE_CLASSES, VOLUME_CLAIMS } from '../../src/api/builtin/storage.ts'
import { hostLabelKey } from '../../src/core/sync/labels.ts'
import { RENEW_AT, tokenSecretName } from '../../src/core/sync/tokens.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { KubeError } from '../../src/kube/errors.ts'
import { getIfPresent } from '../../src/kube/get-if-present.ts'
import { PLACE } from '../support/fixtures/sync.ts'
import { EMBEDDED_HOST } from '../support/harness/host-under-test.ts'
import { SOON } from '../support/harness/syncer-network.ts'
import { hostCopyRef, type SyncerWorkloads } from '../support/harness/syncer-workloads.ts'

const named = (name: string) => ({ namespace: 'default', name })
const merge = (body: object) => ({ type: 'merge', body }) as const
const MAIN = { name: 'main', image: 'app:1' }

export function workloadsContract(world: () => SyncerWorkloads): void {
  const soon = <T>(read: () => Promise<T>) => expect.poll(read, SOON)
  const create = (name: string, spec: Partial<PodSpec> = {}) =>
    world().guest.create(PODS, {
      metadata: { ...named(name), labels: { app: name } },
      spec: { containers: [MAIN], serviceAccountName: 'default', ...spec },
    })
  const conditions = async (name: string) => (await world().inGuest(PODS, name))?.status?.conditions
  const ready = (name: string) =>
    soon(() => conditions(name)).toContainEqual(expect.objectContaining({ type: 'Ready', status: 'True' }))
  const run = async (name: string, spec: Partial<PodSpec> = {}) => {
    const pod = await create(name, spec)
    await ready(name)
    return pod
  }
  const eventsOf = async (name: string) =>
    (await world().guest.list(EVENTS, { namespace: 'default' })).items
      .filter(({ involvedObject }) => involvedObject.name === name)
      .map(({ reason, message }) => `${reason}: ${message}`)
      .join('\n')
  const tokenSecret = (pod: string) => ({ namespace: PLACE.namespace, name: tokenSecretName('default', pod) })
  const tokenOf = async (pod: string, audience: string) =>
    Object.values((await getIfPresent(world().host, SECRETS, tokenSecret(pod)))?.data ?? {})
      .map((value) => Buffer.from(value, 'base64').toString())
      .find((token) => Buffer.from(token.split('.')[1] ?? '', 'base64url').includes(audience))
  const claim = (name: string, more: object = {}) =>
    world().guest.create(VOLUME_CLAIMS, {
      metadata: named(name),
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...more },
    })

  test("the guest sees the host's nodes and its default StorageClass", async () => {
    const { guest } = world()
    const nodes = async () => (await guest.list(NODES)).items.map(({ metadata, spec }) => [metadata.name, spec?.taints])
    await soon(nodes).toEqual([
      ['sim-1', undefined],
      ['sim-2', undefined],
    ])
    await soon(async () => (await guest.list(STORAGE_CLASSES)).items.map(({ metadata }) => metadata.name)).toEqual([
      'standard',
    ])
  })

  test('a pod runs on the host with what it refers to, and nothing is left after it', async () => {
    const { guest, host, hostCopy, inGuest } = world()
    await guest.create(CONFIG_MAPS, { metadata: named('settings'), data: { a: '1', b: '2' } })
    await guest.create(CONFIG_MAPS, { metadata: named('unused') })
    const volumes = [
      { name: 'settings', configMap: { name: 'settings' } },
      { name: 'later', secret: { secretName: 'later', optional: true } },
      { name: 'token', projected: { sources: [{ serviceAccountToken: { path: 'token', audience: 'vault' } }] } },
    ]
    await run('web', { volumes })
    const [own, below] = [await inGuest(PODS, 'web'), await hostCopy(PODS, 'web')]
    expect([own?.spec.nodeName, own?.status?.podIP]).toEqual([below?.spec.nodeName, below?.status?.podIP])
    await soon(() => eventsOf('web')).toContain('Scheduled: Successfully assigned default/web to sim-')
    await guest.patch(CONFIG_MAPS, named('settings'), merge({ data: { a: null, b: '3' } }))
    await guest.create(SECRETS, { metadata: named('later'), data: { key: 'AA==' } })
    await soon(async () => (await hostCopy(CONFIG_MAPS, 'settings'))?.data).toEqual({ b: '3' })
    await soon(async () => (await hostCopy(SECRETS, 'later'))?.data).toEqual({ key: 'AA==' })
    expect(await hostCopy(CONFIG_MAPS, 'unused')).toBeUndefined()

    await guest.delete(PODS, named('web'))
    const names = async (type: typeof SECRETS) =>
      (await host.list(type, { namespace: PLACE.namespace, labelSelector: 'vkobe.kobe.kunobi.ninja/synced' })).items
    await soon(async () => [await inGuest(PODS, 'web'), await hostCopy(PODS, 'web')]).toEqual([undefined, undefined])
    await soon(async () => [...(await names(SECRETS)), ...(await names(CONFIG_MAPS))]).toEqual([])
  })

  test("a token is the guest's own, and is renewed in place", async () => {
    const { guest, host } = world()
    const sources = [{ serviceAccountToken: { path: 'token', audience: 'vault', expirationSeconds: 600 } }]
    await run('client', { volumes: [{ name: 'token', projected: { sources } }] })
    const node = (await world().inGuest(PODS, 'client'))?.spec.nodeName ?? 'no node'
    await soon(() => tokenOf('client', node)).toBeDefined()
    const token = await tokenOf('client', 'vault')
    const review = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      spec: { token, audiences: ['vault'] },
    }
    expect(await guest.raw('POST', '/apis/authentication.k8s.io/v1/tokenreviews', review)).toMatchObject({
      status: {
        authenticated: true,
        user: {
          username: 'system:serviceaccount:default:default',
          extra: { 'authentication.kubernetes.io/node-name': [node] },
        },
      },
    })
    const due = { metadata: { annotations: { [RENEW_AT]: '2020-01-01T00:00:00Z' } } }
    await host.patch(SECRETS, tokenSecret('client'), merge(due))
    await soon(() => tokenOf('client', 'vault')).not.toBe(token)
  })

  test('labels, images and ephemeral containers follow the guest', async () => {
    const { guest, hostCopy } = world()
    await run('changing')
    const containers = [{ name: 'main', image: 'app:2' }]
    const body = { metadata: { labels: { app: null, tier: 'b' } }, spec: { containers, activeDeadlineSeconds: 900 } }
    await guest.patch(PODS, named('changing'), { type: 'strategic', body })
    const ephemeralContainers = [{ name: 'debugger', image: 'tools' }]
    const subresource = 'ephemeralcontainers'
    await guest.patch(
      PODS,
      named('changing'),
      { type: 'strategic', body: { spec: { ephemeralContainers } } },
      { subresource },
    )
    await soon(() => hostCopy(PODS, 'changing')).toMatchObject({
      metadata: { labels: { [hostLabelKey('tier')]: 'b' } },
      spec: { containers, ephemeralContainers, activeDeadlineSeconds: 900 },
    })
    expect((await hostCopy(PODS, 'changing'))?.metadata.labels).not.toHaveProperty([hostLabelKey('app')])
  })

  test('the host pod is Ready only while the readiness gates of the guest are open', async () => {
    const { guest, hostCopy, inGuest } = world()
    const type = 'example.com/warm'
    const verdicts = async () =>
      [await inGuest(PODS, 'gated'), await hostCopy(PODS, 'gated')]
        .map((pod) => pod?.status?.conditions?.find((condition) => condition.type === 'Ready'))
        .map((condition) => condition?.reason ?? condition?.status)
    const set = (status: string) =>
      guest.patch(
        PODS,
        named('gated'),
        { type: 'strategic', body: { status: { conditions: [{ type, status }] } } },
        { subresource: 'status' },
      )
    const closed = ['ReadinessGatesNotReady', 'ReadinessGatesNotReady']
    await create('gated', { readinessGates: [{ conditionType: type }] })
    await soon(verdicts).toEqual(closed)
    await set('True')
    await soon(verdicts).toEqual(['True', 'True'])
    await set('False')
    await soon(verdicts).toEqual(closed)
  })

  test('a refused pod stays Pending and says why, and an ignored field is named', async () => {
    await create('snoop', { volumes: [{ name: 'root', hostPath: { path: '/' } }] })
    await run('ported', { containers: [{ ...MAIN, ports: [{ containerPort: 80, hostPort: 80 }] }] })
    await soon(() => eventsOf('snoop')).toMatch(
      /^Refused: .* spec\.volumes\[0\]\.hostPath \(it gives access to the node\)/,
    )
    await soon(() => eventsOf('ported')).toMatch(/FieldsIgnored: .*: spec\.containers\[0\]\.ports\[0\]\.hostPort\.$/m)
    expect(await conditions('snoop')).toMatchObject([{ type: 'PodScheduled', status: 'False', reason: 'Refused' }])
    expect(await world().hostCopy(PODS, 'snoop')).toBeUndefined()
  })

  test('a claim is bound to a stand-in volume, grows, and takes both with it', async () => {
    const { guest, hostCopy, inGuest } = world()
    await create('db', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] })
    await soon(() => eventsOf('db')).toContain('WaitingForClaim')
    const { metadata } = await claim('data', { storageClassName: 'standard' })
    await ready('db')
    await soon(() => inGuest(VOLUME_CLAIMS, 'data')).toMatchObject({
      spec: { volumeName: `pvc-${metadata.uid}` },
      status: { phase: 'Bound', capacity: { storage: '1Gi' } },
    })
    const spec = { resources: { requests: { storage: '2Gi' } } }
    await guest.patch(VOLUME_CLAIMS, named('data'), merge({ spec }))
    await soon(() => hostCopy(VOLUME_CLAIMS, 'data')).toMatchObject({ spec })
    await guest.delete(PODS, named('db'))
    await guest.delete(VOLUME_CLAIMS, named('data'))
    await soon(async () => [
      await hostCopy(VOLUME_CLAIMS, 'data'),
      (await guest.list(PERSISTENT_VOLUMES)).items,
    ]).toEqual([undefined, []])
  })

  test('a claim of a class that the pool does not allow is refused', async () => {
    await claim('greedy', { storageClassName: 'costly' })
    await soon(() => eventsOf('greedy')).toContain('the StorageClass "costly" (the pool allows: standard)')
    expect(await world().hostCopy(VOLUME_CLAIMS, 'greedy')).toBeUndefined()
  })

  test('a budget exists on the host for as long as in the guest', async () => {
    const { guest, hostCopy } = world()
    await guest.create(DISRUPTION_BUDGETS, { metadata: named('safe'), spec: { selector: {}, minAvailable: 2 } })
    await soon(() => hostCopy(DISRUPTION_BUDGETS, 'safe')).toMatchObject({ spec: { minAvailable: 2 } })
    await guest.delete(DISRUPTION_BUDGETS, named('safe'))
    await soon(() => hostCopy(DISRUPTION_BUDGETS, 'safe')).toBeUndefined()
  })

  test('a pod that the host evicts, or loses while the syncer is down, ends in the guest', async () => {
    const { host, inGuest, stopSyncers, startSyncer } = world()
    await Promise.all([run('evicted'), run('lost')])
    await host.delete(PODS, hostCopyRef('evicted'))
    await soon(() => inGuest(PODS, 'evicted')).toBeUndefined()
    await stopSyncers()
    await host.delete(PODS, hostCopyRef('lost'), { gracePeriodSeconds: 0 })
    await startSyncer()
    await soon(() => inGuest(PODS, 'lost')).toBeUndefined()
    await soon(() => eventsOf('lost')).toContain('HostPodLost')
  })

  test('a second syncer takes over, finds nothing to write, and the first one stops', async () => {
    const { guest, writes, stopSyncers, startSyncer, hostCopy } = world()
    await stopSyncers()
    const first = await startSyncer()
    writes.length = 0
    await startSyncer()
    expect(await first.ended).toMatchObject({ code: 'Replaced' })
    // This pass is queued behind those of everything that existed.
    await guest.create(DISRUPTION_BUDGETS, { metadata: named('last'), spec: { selector: {}, minAvailable: 1 } })
    await soon(() => hostCopy(DISRUPTION_BUDGETS, 'last')).toBeDefined()
    expect(writes.filter((write) => !write.endsWith(' events'))).toEqual([
      'replace configmaps',
      'create poddisruptionbudgets',
    ])
    expect(world().problems).toEqual([])
  })

  test('a pod says why the host does not take it, and runs once the host does', async () => {
    const { guest, host, stopSyncers, startSyncer } = world()
    let failure: KubeError | undefined = new KubeError('ServerError', 'failed calling webhook')
    const failing: KubeClient['create'] = (type, ...rest) =>
      failure && type.kind === 'Pod' ? Promise.reject(failure) : host.create(type, ...rest)
    await stopSyncers()
    await startSyncer(guest, { ...host, create: failing })
    await create('patient')
    await soon(() => eventsOf('patient')).toMatch(/^SyncFailed: .*failed calling webhook/)
    failure = undefined
    await ready('patient')
  })

  test('a syncer with an empty store deletes nothing and says that the data is lost', async () => {
    const { writes, stopSyncers, startSyncer, hostCopy } = world()
    await run('survivor')
    await stopSyncers()
    const empty = await EMBEDDED_HOST.start()
    writes.length = 0
    const error = await (await startSyncer(empty.client())).ended.finally(() => empty.stop())
    expect(error).toMatchObject({ code: 'DataLost', message: expect.stringContaining('has lost its data') })
    expect(writes).toEqual([])
    expect((await hostCopy(PODS, 'survivor'))?.status?.phase).toBe('Running')
  })
}
