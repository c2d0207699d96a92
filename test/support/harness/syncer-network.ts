/** The syncer's Services, DNS and kubelet routes between two API servers, on the loopback interface. */
import { Resolver } from 'node:dns/promises'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NAMESPACES, SERVICES, type ServiceSpec } from '../../../src/api/builtin/core.ts'
import { hostName } from '../../../src/core/sync/names.ts'
import type { SyncerSettings, SyncPolicy } from '../../../src/core/sync/settings.ts'
import type { Resolver as Upstream } from '../../../src/embedded-kubernetes/cluster-dns/upstream.ts'
import { createDnsPart } from '../../../src/embedded-kubernetes/vkobe/syncer/dns.ts'
import type { Frame } from '../../../src/embedded-kubernetes/vkobe/syncer/frame.ts'
import { createKubeletPart } from '../../../src/embedded-kubernetes/vkobe/syncer/kubelet/kubelet.ts'
import { createServicesPart } from '../../../src/embedded-kubernetes/vkobe/syncer/services/services.ts'
import { runSyncer } from '../../../src/embedded-kubernetes/vkobe/syncer/syncer.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import type { Connection } from '../../../src/kube/client/connection.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { createPki } from '../../../src/pki/index.ts'
import type { HostKind } from './host-under-test.ts'
import { freePorts } from './real-pair.ts'

export const HOST_NAMESPACE = 'guests'
export const PORTS = [{ name: 'http', port: 80, protocol: 'TCP' }]
/** The options of `expect.poll`. */
export const SOON = { timeout: 30_000, interval: 20 }

interface Options {
  readonly policy?: SyncPolicy
  /** The host's resolvers. Default: none. */
  readonly resolvers?: readonly Upstream[]
  /** Where the kubelet routes send their requests. */
  readonly hostConnection?: Connection
}

export type SyncerNetwork = Awaited<ReturnType<typeof startSyncerNetwork>>

export async function startSyncerNetwork(kind: HostKind, { policy = {}, resolvers = [], ...rest }: Options = {}) {
  const servers = await Promise.all([kind.start(), kind.start()])
  const [guest, host] = [servers[0].client(), servers[1].client()]
  const dir = await mkdtemp(join(tmpdir(), 'kobe-syncer-network-'))
  const { settings, pki } = await prepareSyncer(dir, host, policy)
  const writes: string[] = []
  const dns = (frame: Frame) => createDnsPart(frame, { resolvers, domain: 'host.test' }, '127.0.0.1')
  const { hostConnection = { server: 'unused:', trust: {}, credentials: async () => ({ headers: {} }) } } = rest
  const clients = { guest: logWrites(guest, writes), host: logWrites(host, writes), hostConnection }
  const parts = [createServicesPart, dns, createKubeletPart]
  let stopSyncer = async (): Promise<void> => undefined
  async function startSyncer(): Promise<void> {
    const [stop, ready] = [new AbortController(), Promise.withResolvers<void>()]
    const onWaiting = (reason?: string) => reason ?? ready.resolve()
    const ended = runSyncer({ settings, ...clients, parts, clock: systemClock, log: silentLog, onWaiting }, stop.signal)
    stopSyncer = () => {
      stop.abort()
      return ended
    }
    await Promise.race([ready.promise, ended])
  }
  await startSyncer()
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${settings.ports.dns}`])
  return {
    ...{ guest, host, settings, pki, resolver, dir, startSyncer },
    guestKubeconfig: servers[0].kubeconfig,
    /** What the syncer has written, except for Events and its claim on the namespace. */
    writes,
    stopSyncer: () => stopSyncer(),
    create: (name: string, spec: ServiceSpec = {}) =>
      guest.create(SERVICES, {
        metadata: { namespace: 'default', name },
        spec: { ports: PORTS, selector: { app: name }, ...spec },
      }),
    service: (name: string) => getIfPresent(guest, SERVICES, { namespace: 'default', name }),
    hostCopy: (name: string) => getIfPresent(host, SERVICES, hostCopyRef(name)),
    async stop() {
      await stopSyncer()
      await Promise.all(servers.map((server) => server.stop()))
      await rm(dir, { recursive: true })
    },
  }
}

export const hostCopyRef = (name: string) => ({ namespace: HOST_NAMESPACE, name: hostName('default', name) })

/** Writes the syncer's certificate into the folder, and creates its namespace and Services on the host. */
export async function prepareSyncer(dir: string, host: KubeClient, policy: SyncPolicy = {}) {
  const pki = await createPki({ hosts: [] })
  const tls = { certFile: join(dir, 'tls.crt'), keyFile: join(dir, 'tls.key'), caFile: join(dir, 'ca.crt') }
  await writeFile(tls.certFile, pki.servingCert)
  await writeFile(tls.keyFile, pki.servingKey)
  await writeFile(tls.caFile, pki.caCert)
  await host.create(NAMESPACES, { metadata: { name: HOST_NAMESPACE } })
  const address = async (name: string): Promise<string> =>
    (await host.create(SERVICES, { metadata: { namespace: 'default', name }, spec: { ports: PORTS } })).spec
      ?.clusterIP ?? ''
  const [[kubelet, webhook], [dns, health]] = [await freePorts(), await freePorts()]
  const settings: SyncerSettings = {
    guestKubeconfig: '',
    hostNamespace: HOST_NAMESPACE,
    owner: 'owner',
    apiIp: await address('api'),
    dnsIp: await address('dns'),
    syncerHost: '127.0.0.1',
    ports: { kubelet, webhook, dns, health },
    tls,
    policy,
  }
  return { settings, pki }
}

function logWrites(client: KubeClient, writes: string[]): KubeClient {
  const logged =
    (verb: 'create' | 'replace' | 'patch' | 'delete') =>
    (...args: [{ plural: string }, ...unknown[]]) => {
      if (!['events', 'configmaps'].includes(args[0].plural)) writes.push(`${verb} ${args[0].plural}`)
      return Reflect.apply(client[verb], client, args)
    }
  return {
    ...client,
    create: logged('create'),
    replace: logged('replace'),
    patch: logged('patch'),
    delete: logged('delete'),
  }
}
