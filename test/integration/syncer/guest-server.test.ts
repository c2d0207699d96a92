/** `kobe sync --control-plane`: the embedded API server, its controllers and the syncer in one process, over a simulated host. */
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS, ENDPOINTS, NAMESPACES, SECRETS, SERVICES } from '../../../src/api/builtin/core.ts'
import { ENDPOINT_SLICES } from '../../../src/api/builtin/networking.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import { newAuthorities } from '../../../src/backends/vkobe/credentials.ts'
import { PLACEHOLDER_FACTS } from '../../../src/backends/vkobe/render/input.ts'
import { hostName } from '../../../src/core/sync/names.ts'
import { tokenSecretName } from '../../../src/core/sync/tokens.ts'
import { type SimulatedWorld, startSimulatedWorld } from '../../../src/embedded-kubernetes/simulation/world.ts'
import { runGuestServer } from '../../../src/embedded-kubernetes/vkobe/server/main.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { type Log, silentLog } from '../../../src/kube/log.ts'
import { secretText } from '../../../src/kube/secret-data.ts'
import { SETTINGS } from '../../support/fixtures/sync.ts'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { FAST } from '../../support/harness/simulation/sim.ts'
import { HOST_NAMESPACE, hostCopyRef, PORTS, SOON } from '../../support/harness/syncer-network.ts'
import { eventually } from '../../support/run.ts'

const dir = mkdtempSync(join(tmpdir(), 'kobe-guest-server-'))
const at = (name: string): string => join(dir, name)
const namespace = 'default'
const errors: string[] = []
let hostServer: HostUnderTest
let host: ClosableKubeClient
let guest: ClosableKubeClient
let nodes: SimulatedWorld
let stop: () => Promise<void>
let keys: Record<string, string>
let port: number

function start(): void {
  const stopping = new AbortController()
  const log: Log = { ...silentLog, error: (_fields, message) => errors.push(message), child: () => log }
  const paths = { settingsPath: at('settings.json'), serverSettingsPath: at('server.json') }
  const ended = runGuestServer({ ...paths, env: {}, log }, stopping.signal)
  stop = () => {
    stopping.abort()
    return ended
  }
}

beforeAll(async () => {
  hostServer = await EMBEDDED_HOST.start()
  host = hostServer.client()
  await host.create(NAMESPACES, { metadata: { name: HOST_NAMESPACE } })
  await host.raw('POST', '/apis/node.k8s.io/v1/runtimeclasses', { metadata: { name: 'sandbox' }, handler: 'runsc' })
  const controllers = ['scheduler', 'machine', 'kubelet'] as const
  nodes = await startSimulatedWorld({ client: host, nodes: 1, timings: { ...FAST, leaseRenewMs: 10_000 }, controllers })
  const [[kubelet, webhook], [dns, health], [api]] = [await freePorts(), await freePorts(), await freePorts()]
  port = api
  const backend = { type: 'vkobe', vkobe: { proxyPort: port } }
  const input = { ...PLACEHOLDER_FACTS, name: 'member', namespace: 'pools', backend, cluster: {} }
  keys = await newAuthorities(input as Parameters<typeof newAuthorities>[0])
  const settings = {
    ...SETTINGS,
    ...{ guestKubeconfig: at('syncer.conf'), hostKubeconfig: at('host.conf'), syncerHost: '127.0.0.1' },
    ...{ hostNamespace: HOST_NAMESPACE, owner: 'owner', ports: { kubelet, webhook, dns, health } },
    policy: { runtimeClassName: 'sandbox' },
    tls: { certFile: at('syncer.crt'), keyFile: at('syncer.key'), caFile: at('server-ca.crt') },
  }
  const store = { path: at('store.db'), limitBytes: 1 << 24, durable: true }
  const server = { host: '127.0.0.1', port, version: 'v1.36.3', store, serviceCidrs: ['10.96.0.0/12'], pkiDir: dir }
  const files = { 'settings.json': JSON.stringify(settings), 'server.json': JSON.stringify(server) }
  for (const [name, content] of Object.entries({ ...keys, ...files, 'host.conf': hostServer.kubeconfig }))
    writeFileSync(at(name), content)
  start()
  guest = createKubeClient({ kubeconfigPath: at('syncer.conf') })
  await eventually('the member is ready', 100_000, async () => (await fetch(`http://127.0.0.1:${health}/readyz`)).ok)
}, 120_000)

afterAll(async () => {
  guest?.close()
  await stop?.()
  await nodes?.stop()
  await hostServer?.stop()
  rmSync(dir, { recursive: true })
})

async function call(path: string, headers: Record<string, string>): Promise<string> {
  const sent = request({ host: '127.0.0.1', port, path, headers, ca: keys['server-ca.crt'], agent: false })
  const [response] = await once(sent.end(), 'response')
  return `${response.statusCode} ${await text(response)}`
}

const webPod = async (): Promise<string> =>
  (await guest.list(PODS, { labelSelector: 'app=web' })).items[0]!.metadata.name
const tokenOf = async (pod: string): Promise<string> => {
  const secret = await host.get(SECRETS, { namespace: HOST_NAMESPACE, name: tokenSecretName(namespace, pod) })
  return `Bearer ${secretText(secret, Object.keys(secret.data ?? {})[0] ?? '')}`
}

test('a Deployment runs on the host, and its pod gets a token of the guest', async () => {
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'web' }] } }
  const ref = { namespace, name: 'web' }
  await guest.create(DEPLOYMENTS, { metadata: ref, spec: { selector: { matchLabels: labels }, template } })
  await expect.poll(async () => (await guest.get(DEPLOYMENTS, ref)).status?.availableReplicas, SOON).toBe(1)
  const authorization = await tokenOf(await webPod())
  expect(await call('/api/v1/secrets', { authorization })).toMatch(/^403 .*system:serviceaccount:default:default/)
})

const tryOut = (path: string, name: string, spec: object) =>
  guest.raw('POST', `${path}?dryRun=All`, { metadata: { name, labels: { hash: 'h' } }, spec })
const tryPod = (spec: object) =>
  tryOut('/api/v1/namespaces/default/pods', 'trial', { containers: [{ name: 'main', image: 'web' }], ...spec })

test("a pod may name the pool's RuntimeClass, but none that does not exist", async () => {
  await tryPod({ runtimeClassName: 'sandbox' })
  await expect(tryPod({ runtimeClassName: 'none-such' })).rejects.toMatchObject({ code: 'Forbidden' })
})

test('the label keys of an affinity become part of its selector, which the syncer relies on', async () => {
  const having = (term: object) => ({
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
  })
  expect(await tryPod(having({ topologyKey: 'zone', labelSelector: {}, matchLabelKeys: ['hash'] }))).toMatchObject({
    spec: having({ labelSelector: { matchExpressions: [{ key: 'hash', operator: 'In', values: ['h'] }] } }),
  })
})

test.each([
  ['storage.k8s.io/v1/csinodes', 'without-drivers', {}],
  ['networking.k8s.io/v1/ipaddresses', '2001:db8::1', { parentRef: { resource: 'services', name: 'web' } }],
])('%s accepts %s', async (path, name, spec) => {
  expect(await tryOut(`/apis/${path}`, name, spec)).toMatchObject({ metadata: { name } })
})

test("the host's Service range is published", async () => {
  expect(await guest.raw('GET', '/apis/networking.k8s.io/v1/servicecidrs/kubernetes/status')).toMatchObject({
    spec: { cidrs: ['10.96.0.0/12'] },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  })
})

test('the root CA that pods mount is restored after a change', async () => {
  const ref = { namespace, name: 'kube-root-ca.crt' }
  const { data } = await guest.get(CONFIG_MAPS, ref)
  await guest.patch(CONFIG_MAPS, ref, { type: 'merge', body: { data: { 'ca.crt': 'x' } } })
  await expect.poll(async () => (await guest.get(CONFIG_MAPS, ref)).data, SOON).toEqual(data)
})

test('a Service that changes its type loses its balancer and its node ports', async () => {
  const ref = { namespace, name: 'changing' }
  const change = (spec: object) => guest.patch(SERVICES, ref, { type: 'merge', body: { spec } })
  await guest.create(SERVICES, { metadata: ref, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } })
  await expect.poll(() => guest.get(SERVICES, ref), SOON).toHaveProperty('status.loadBalancer.ingress')
  expect((await change({ type: 'NodePort' })).status).toEqual({ loadBalancer: {} })
  const { spec } = await change({ type: 'ExternalName', externalName: 'db.example.com' })
  expect(spec?.ports).toEqual([{ port: 80, protocol: 'TCP', targetPort: 80 }])
  await guest.delete(SERVICES, ref)
})

test("logs come from the host's pod, and a wrong container is refused", async () => {
  const pod = await webPod()
  const logs = (query: string) => guest.raw('GET', `/api/v1/namespaces/default/pods/${pod}/log${query}`)
  expect(await logs('?tailLines=1')).toContain(`pod ${hostName(namespace, pod)} is simulated`)
  await expect(logs('?container=other')).rejects.toThrow(`container other is not valid for pod ${pod}`)
})

test.each(['websocket', 'SPDY/3.1'])(
  'exec over %s needs the right to create, and reaches the host',
  async (upgrade) => {
    const [pod, name] = [await webPod(), upgrade.slice(0, 4).toLowerCase()]
    const token = await guest.raw('POST', '/api/v1/namespaces/default/serviceaccounts/default/token', { spec: {} })
    const authorization = `Bearer ${(token as { status: { token: string } }).status.token}`
    const exec = () =>
      call(`/api/v1/namespaces/default/pods/${pod}/exec?command=id&stdout=true`, {
        authorization,
        connection: 'Upgrade',
        upgrade,
      })
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default'
    const grant = async (verb: string) => {
      const metadata = { name: `${name}-${verb}` }
      await guest.raw('POST', `${rbac}/roles`, {
        metadata,
        rules: [{ apiGroups: [''], resources: ['pods/exec'], verbs: [verb] }],
      })
      const subjects = [{ kind: 'ServiceAccount', name: 'default' }]
      await guest.raw('POST', `${rbac}/rolebindings`, { metadata, subjects, roleRef: { kind: 'Role', ...metadata } })
    }
    await grant('get')
    expect(await exec()).toMatch(/^403 .*cannot create resource ..pods\/exec/)
    await grant('create')
    expect(await exec()).toMatch(new RegExp(`^400 .*pod ${pod} is simulated`))
    await guest.raw('DELETE', `${rbac}/rolebindings`)
  },
)

test('a Service is created with the cluster IP of its host copy, and its Endpoints reach the host', async () => {
  const metadata = { namespace, name: 'db' }
  const { spec } = await guest.create(SERVICES, { metadata, spec: { ports: PORTS } })
  expect(spec?.clusterIP).toBe((await host.get(SERVICES, hostCopyRef('db'))).spec?.clusterIP)
  await guest.create(ENDPOINTS, { metadata, subsets: [{ addresses: [{ ip: '192.0.2.7' }], ports: PORTS }] })
  const slices = async () => (await host.list(ENDPOINT_SLICES, { namespace: HOST_NAMESPACE })).items
  await expect.poll(slices, SOON).toMatchObject([{ endpoints: [{ addresses: ['192.0.2.7'] }] }])
})

test('a claim is protected until it is unused', async () => {
  const ref = { namespace, name: 'data' }
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
  const { metadata } = await guest.create(VOLUME_CLAIMS, { metadata: ref, spec })
  expect(metadata.finalizers).toEqual(['kubernetes.io/pvc-protection'])
  await guest.delete(VOLUME_CLAIMS, ref)
  await expect.poll(() => getIfPresent(guest, VOLUME_CLAIMS, ref), SOON).toBeUndefined()
})

test('an APIService whose Service is missing says so', async () => {
  const path = '/apis/apiregistration.k8s.io/v1/apiservices'
  const priorities = { groupPriorityMinimum: 1, versionPriority: 1 }
  const spec = { group: 'example.test', version: 'v1', service: { namespace, name: 'absent' }, ...priorities }
  await guest.raw('POST', path, { metadata: { name: 'v1.example.test' }, spec })
  const conditions = [{ status: 'False', message: expect.stringContaining('services "absent" not found') }]
  await expect.poll(() => guest.raw('GET', `${path}/v1.example.test`), SOON).toMatchObject({ status: { conditions } })
  await expect(guest.raw('GET', '/apis/example.test/v1/things')).rejects.toThrow('is not available')
})

test('a restart keeps objects, tokens and host pods; over a lost store only the API server goes on', async () => {
  const pod = await webPod()
  const [authorization, { metadata }] = [await tokenOf(pod), await host.get(PODS, hostCopyRef(pod))]
  const leader = async () =>
    (await host.get(CONFIG_MAPS, { namespace: HOST_NAMESPACE, name: 'owner' })).data?.['leader']
  const before = await leader()
  await stop()
  start()
  await expect.poll(leader, SOON).not.toBe(before)
  expect(await call('/api', { authorization })).toMatch(/^200/)
  expect(errors).toEqual([])
  await stop()
  rmSync(at('store.db'))
  start()
  await expect.poll(() => errors.join(), SOON).toContain('The guest has lost its data')
  await expect.poll(async () => (await guest.list(PODS)).items, SOON).toEqual([])
  expect((await host.get(PODS, hostCopyRef(pod))).metadata).toEqual(expect.objectContaining({ uid: metadata.uid }))
})
