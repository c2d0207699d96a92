/** A member of a pool with `ingress` and `metricsApi`, as its pod runs it, over an embedded host with one simulated node. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import { withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { newAuthorities } from '../../../src/backends/vkobe/credentials.ts'
import { apiServerCommand, PKI_DIR } from '../../../src/backends/vkobe/render/control-plane.ts'
import { PLACEHOLDER_FACTS } from '../../../src/backends/vkobe/render/input.ts'
import { syncerConfigMap } from '../../../src/backends/vkobe/render/server.ts'
import type { IngressSettings, SyncerSettings } from '../../../src/core/sync/settings.ts'
import { startSimulatedWorld } from '../../../src/embedded-kubernetes/simulation/world.ts'
import { runGuestServer } from '../../../src/embedded-kubernetes/vkobe/server/main.ts'
import { runSyncCommand } from '../../../src/embedded-kubernetes/vkobe/syncer/main.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { eventually } from '../run.ts'
import { EMBEDDED_HOST } from './host-under-test.ts'
import { freePorts, startRealPair } from './real-pair.ts'
import { FAST } from './simulation/sim.ts'
import { HOST_NAMESPACE } from './syncer-network.ts'

export type SyncerFeatures = Awaited<ReturnType<typeof startSyncerFeatures>>

type Gateway = IngressSettings['gateway']

const HTTP_ROUTE_CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: 'httproutes.gateway.networking.k8s.io',
    annotations: { 'api-approved.kubernetes.io': 'unapproved, for tests' },
  },
  spec: {
    group: 'gateway.networking.k8s.io',
    scope: 'Namespaced',
    names: { kind: 'HTTPRoute', plural: 'httproutes' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}

const SERVICE_RANGE = '10.96.0.0/12'

export async function startSyncerFeatures(
  controlPlane: 'upstream' | 'embedded',
  cleanup: AsyncDisposableStack,
  gateway?: Gateway,
  runServer: typeof runGuestServer = runGuestServer,
) {
  const dir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-features-')), (it) => rmSync(it, { recursive: true }))
  const hostServer = cleanup.adopt(await EMBEDDED_HOST.start(), (it) => it.stop())
  const host = hostServer.client()
  await host.create(NAMESPACES, { metadata: { name: HOST_NAMESPACE } })
  if (gateway) await host.raw('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', HTTP_ROUTE_CRD)
  const world = { nodes: 1, timings: { ...FAST, leaseRenewMs: 10_000 } }
  const controllers = ['scheduler', 'machine', 'kubelet'] as const
  cleanup.adopt(await startSimulatedWorld({ client: host, ...world, controllers }), (it) => it.stop())

  const [[kubelet, webhook], [dns, health], [api, port]] = [await freePorts(), await freePorts(), await freePorts()]
  const input = inputOf(controlPlane, api, gateway)
  const keys = await newAuthorities(input)
  const here = (text = ''): string => text.replaceAll(PKI_DIR, dir)
  const write = (name: string, content: string): string => {
    writeFileSync(join(dir, name), content)
    return join(dir, name)
  }
  for (const [name, content] of Object.entries(keys)) write(name, content)
  const { data = {} } = syncerConfigMap(input)
  const rendered: SyncerSettings = JSON.parse(here(data['settings.json']))
  const flags = apiServerCommand(input).filter((flag) =>
    /^--(proxy-client|requestheader|service-cl|endpoint)/.test(flag),
  )
  const real =
    controlPlane === 'upstream'
      ? cleanup.adopt(await startRealPair({ controllers: 'namespace,serviceaccount', flags: flags.map(here) }), (it) =>
          it.stop(),
        )
      : undefined
  const settings = {
    ...{ ...rendered, ports: { kubelet, webhook, dns, health }, metricsApi: { ...rendered.metricsApi, port } },
    hostKubeconfig: write('host.conf', hostServer.kubeconfig),
    guestKubeconfig: real?.kubeconfigPath ?? rendered.guestKubeconfig,
  }
  const stop = new AbortController()
  const command = { settingsPath: write('settings.json', JSON.stringify(settings)), env: {}, log: silentLog }
  const server = { host: '127.0.0.1', port: api, version: 'v1.36.3', pkiDir: dir }
  const store = { path: join(dir, 'store.db'), limitBytes: 1 << 24, durable: false }
  const serverSettingsPath = write('server.json', JSON.stringify({ ...server, store }))
  const ended = real ? runSyncCommand(command, stop.signal) : runServer({ ...command, serverSettingsPath }, stop.signal)
  cleanup.defer(() => {
    stop.abort()
    return ended
  })
  const isReady = async () => (await fetch(`http://127.0.0.1:${health}/readyz`)).ok
  await Promise.race([eventually('the member is ready', 100_000, isReady), ended])
  const guest = cleanup.adopt(createKubeClient({ kubeconfigPath: settings.guestKubeconfig }), (it) => it.close())
  return { guest, host, keys, port, kubeconfigPath: settings.guestKubeconfig, name: rendered.ingress?.host ?? '' }
}

function inputOf(controlPlane: 'upstream' | 'embedded', proxyPort: number, gateway: Gateway) {
  const ingress = {
    domain: 'example.test',
    ...(gateway ? { gateway } : { className: 'public' }),
    allowedAnnotations: ['example.test/size'],
  }
  const backend = { type: 'vkobe' as const, vkobe: { controlPlane, proxyPort, ingress, metricsApi: true } }
  const { spec } = withClusterPoolDefaults({ metadata: { name: 'a' }, spec: { backend, cluster: { version: '1.36' } } })
  const addresses = { serviceCidr: SERVICE_RANGE, apiIp: '10.96.0.7', dnsIp: '10.96.0.8' }
  return { ...PLACEHOLDER_FACTS, ...spec, ...addresses, name: 'm', namespace: 'pools', guestNamespace: HOST_NAMESPACE }
}
