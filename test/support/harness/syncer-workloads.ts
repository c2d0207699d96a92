/** The syncer's pod side between two API servers. The host's nodes are simulated. */
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import { STORAGE_CLASSES } from '../../../src/api/builtin/storage.ts'
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import { hostName } from '../../../src/core/sync/names.ts'
import type { SyncerSettings } from '../../../src/core/sync/settings.ts'
import { VOLUME_DRIVER } from '../../../src/embedded-kubernetes/simulation/initial-objects.ts'
import { startSimulatedWorld } from '../../../src/embedded-kubernetes/simulation/world.ts'
import { runSyncer } from '../../../src/embedded-kubernetes/vkobe/syncer/syncer.ts'
import { createWorkloads } from '../../../src/embedded-kubernetes/vkobe/syncer/workloads.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { type Log, silentLog } from '../../../src/kube/log.ts'
import { PLACE, SETTINGS } from '../fixtures/sync.ts'
import { eventually } from '../run.ts'
import type { HostKind } from './host-under-test.ts'
import { FAST } from './simulation/sim.ts'

export type SyncerWorkloads = Awaited<ReturnType<typeof startSyncerWorkloads>>

const settings: SyncerSettings = {
  ...SETTINGS,
  guestKubeconfig: '',
  hostNamespace: PLACE.namespace,
  owner: PLACE.owner.name,
  tls: { certFile: '', keyFile: '', caFile: '' },
}

export async function startSyncerWorkloads(kind: Pick<HostKind, 'start'>) {
  const servers = await Promise.all([kind.start(), kind.start()])
  const [guest, host] = [servers[0].client(), servers[1].client()]
  await host.create(NAMESPACES, { metadata: { name: PLACE.namespace } })
  await eventually('the guest has its default ServiceAccount', 60_000, () =>
    guest.raw('GET', '/api/v1/namespaces/default/serviceaccounts/default'),
  )
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  const standard = {
    metadata: { name: 'standard', annotations },
    provisioner: VOLUME_DRIVER,
    allowVolumeExpansion: true,
  }
  const costly = { metadata: { name: 'costly' }, provisioner: VOLUME_DRIVER }
  for (const one of [standard, costly]) await host.create(STORAGE_CLASSES, one)
  const controllers = ['scheduler', 'machine', 'kubelet', 'nodelifecycle', 'claim', 'volume'] as const
  const nodes = await startSimulatedWorld({
    client: host,
    nodes: 2,
    timings: { ...FAST, leaseRenewMs: 10_000 },
    controllers,
  })
  const writes: string[] = []
  const problems: string[] = []
  const report = (fields: object, message: string): void => {
    const { err, ...rest } = fields as { err?: Error }
    problems.push(`${message} ${JSON.stringify(rest)} ${err?.stack ?? ''}`)
  }
  const log: Log = { ...silentLog, warn: report, error: report, child: () => log }
  const stops: (() => Promise<unknown>)[] = []

  /** `ended` resolves with the error that ended the syncer, if any. */
  async function startSyncer(store: KubeClient = guest, below: KubeClient = host) {
    const [stopping, ready] = [new AbortController(), Promise.withResolvers<void>()]
    const hostConnection = { server: 'unused:', trust: {}, credentials: async () => ({ headers: {} }) }
    const clients = { guest: logWrites(store, writes), host: logWrites(below, writes), hostConnection }
    const onWaiting = (reason?: string) => reason ?? ready.resolve()
    const options = { settings, ...clients, parts: [createWorkloads], clock: systemClock, log, onWaiting }
    const ended = runSyncer(options, stopping.signal).catch((error: unknown) => error)
    const stop = () => {
      stopping.abort()
      return ended
    }
    stops.push(stop)
    await Promise.race([ready.promise, ended])
    return { ended }
  }

  const stopSyncers = () => Promise.all(stops.splice(0).map((stop) => stop()))
  await startSyncer()
  return {
    ...{ guest, host, startSyncer, stopSyncers },
    /** What the syncer has written, and what it has logged as a warning or an error. */
    ...{ writes, problems },
    inGuest: <T extends KubeObject>(type: ResourceType<T>, name: string) =>
      getIfPresent(guest, type, { namespace: 'default', name }),
    hostCopy: <T extends KubeObject>(type: ResourceType<T>, name: string) =>
      getIfPresent(host, type, hostCopyRef(name)),
    async stop() {
      await stopSyncers()
      await nodes.stop()
      await Promise.all(servers.map((server) => server.stop()))
    },
  }
}

export const hostCopyRef = (name: string) => ({ namespace: PLACE.namespace, name: hostName('default', name) })

function logWrites(client: KubeClient, writes: string[]): KubeClient {
  const logged =
    (verb: 'create' | 'replace' | 'patch' | 'delete' | 'raw') =>
    (...args: [string | { plural: string }, ...unknown[]]) => {
      writes.push(`${verb} ${typeof args[0] === 'string' ? args[1] : args[0].plural}`)
      return Reflect.apply(client[verb], client, args)
    }
  const [create, replace, patch] = [logged('create'), logged('replace'), logged('patch')]
  return { ...client, create, replace, patch, delete: logged('delete'), raw: logged('raw') }
}
