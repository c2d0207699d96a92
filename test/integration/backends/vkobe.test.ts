/** What the vkobe backend tells a member and learns from it, on a host without nodes. Members that run pods are in test/cluster. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS, NAMESPACES, SECRETS } from '../../../src/api/builtin/core.ts'
import { ENDPOINT_SLICES } from '../../../src/api/builtin/networking.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { VKOBE_DEFAULTS } from '../../../src/api/v1alpha1/backend-vkobe.ts'
import type { Backend, MemberTarget } from '../../../src/backends/backend.ts'
import { GUEST_KIND, secretValue } from '../../../src/backends/parts/pods/member.ts'
import { createVkobeBackend } from '../../../src/backends/vkobe/vkobe-backend.ts'
import { HOST_PROBLEM } from '../../../src/core/sync/names.ts'
import { startControlPlane } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { ownerReferenceTo } from '../../../src/embedded-kubernetes/workload-controllers/objects/pods.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { systemClock as clock } from '../../../src/kube/clock.ts'
import { silentLog as log } from '../../../src/kube/log.ts'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'
import { freePorts } from '../../support/harness/real-pair.ts'

const namespace = 'default'
const target: MemberTarget = {
  ...{ namespace, name: 'member', uid: 'uid' },
  backend: { type: 'vkobe', vkobe: { ...VKOBE_DEFAULTS, controlPlane: 'embedded' } },
  cluster: { version: '1.36', servers: 1, serverArgs: [] },
}
const own = (suffix: string) => ({ namespace, name: `member-${suffix}` })
let host: HostUnderTest
let client: KubeClient
let backend: Backend

beforeAll(async () => {
  host = await EMBEDDED_HOST.start()
  client = host.client()
  const endpoints = [{ addresses: ['192.0.2.1'] }]
  await client.create(ENDPOINT_SLICES, { metadata: { namespace, name: 'kubernetes' }, addressType: 'IPv4', endpoints })
  backend = createVkobeBackend({ client, inCluster: true, clock, log, syncImage: 'kobe:1' })
  expect(await backend.ensure(target)).toMatchObject({ message: expect.stringContaining('waiting for') })
})
afterAll(async () => {
  await backend?.close?.()
  await host?.stop()
})

test("a member learns the host's Service range, and the image that writes hosts files", async () => {
  const { data = {} } = await client.get(CONFIG_MAPS, own('config'))
  expect(JSON.parse(data['control-plane.json']!).serviceCidrs).toEqual(['10.96.0.0/12'])
  expect(JSON.parse(data['settings.json']!).policy.hostsImage).toBe('kobe:1')
})

test('a leased member is not Running while its syncer reports that it cannot run pods', async () => {
  const secret = await client.get(SECRETS, own('authorities'))
  const tls = { cert: secretValue(secret, 'apiserver.crt'), key: secretValue(secret, 'apiserver.key') }
  const clientCa = secretValue(secret, 'server-ca.crt')
  const server = await startControlPlane({ storage: { type: 'memory' }, tls, clientCa })
  onTestFinished(() => server.close())
  const reachedAs = (uid: string): MemberTarget => ({
    ...target,
    leased: true,
    creationManifest: [{ kind: GUEST_KIND, name: server.url, uid }],
  })
  const guest = createKubeClient({ kubeconfig: await backend.kubeconfig(reachedAs('')) })
  onTestFinished(() => guest.close())
  const system = { name: 'kube-system' }
  const leased = reachedAs((await guest.get(NAMESPACES, system)).metadata.uid)
  await startServerPod()
  const report = async (problem: string | null) => {
    const body = { metadata: { annotations: { [HOST_PROBLEM]: problem } } }
    await guest.patch(NAMESPACES, system, { type: 'merge', body })
    return await backend.ensure(leased)
  }
  await expect.poll(() => report(null)).toMatchObject({ state: 'Running', validForMs: 30_000 })
  expect(await report('no rights')).toEqual({
    state: 'Provisioning',
    reason: 'HostRefused',
    message: expect.stringMatching(/^the member reports .*no rights$/),
  })
  expect(await report(null)).toMatchObject({ state: 'Running' })
})

test('a pod that has just become Ready is called again soon, until the host routes to it', async () => {
  const [port] = await freePorts()
  const unrouted = { ...target, creationManifest: [{ kind: GUEST_KIND, name: `https://127.0.0.1:${port}`, uid: '' }] }
  const ensureWhenReadyFor = async (ms: number) => {
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: formatTimestamp(Date.now() - ms) }]
    const body = { status: { conditions } }
    await client.patch(PODS, own('server-0'), { type: 'merge', body }, { subresource: 'status' })
    return await backend.ensure(unrouted)
  }
  const starting = { state: 'Provisioning', message: expect.stringContaining('is still starting') }
  await expect.poll(() => ensureWhenReadyFor(0)).toEqual({ ...starting, validForMs: 200 })
  await expect.poll(() => ensureWhenReadyFor(10_000)).toEqual(starting)
})

async function startServerPod(): Promise<void> {
  const set = await client.get(STATEFUL_SETS, own('server'))
  const ownerReferences = [ownerReferenceTo(STATEFUL_SETS, set)]
  const metadata = { ...set.spec.template.metadata, ...own('server-0'), ownerReferences }
  await client.create(PODS, { metadata, spec: { containers: [{ name: 'main', image: 'kobe' }] } })
  const body = { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } }
  await client.patch(PODS, own('server-0'), { type: 'merge', body }, { subresource: 'status' })
}
