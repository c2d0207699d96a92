/** What the operator makes of the host that it finds, on API servers that serve the kinds of such hosts and run no pods. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { CILIUM_POLICIES, ENDPOINT_SLICES, NETWORK_POLICIES } from '../../../src/api/builtin/networking.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import type { Backend, MemberTarget } from '../../../src/backends/backend.ts'
import { guestNamespaceOf } from '../../../src/backends/vkobe/render/input.ts'
import { createVkobeBackend } from '../../../src/backends/vkobe/vkobe-backend.ts'
import { judgeHost } from '../../../src/core/doctor/host.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { surveyHost } from '../../../src/operator/doctor/survey-host.ts'
import { playHost } from '../../support/fixtures/host-kinds.ts'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'

const namespace = 'default'
const API = { namespace, name: 'kubernetes' }
let server: HostUnderTest
let host: KubeClient
beforeAll(async () => {
  server = await EMBEDDED_HOST.start()
  host = server.client()
  const endpoints = [{ addresses: ['10.0.0.1'] }]
  await host.create(ENDPOINT_SLICES, { metadata: API, addressType: 'IPv4', endpoints, ports: [{ port: 6443 }] })
})
afterAll(() => server?.stop())

function open(options: Partial<Parameters<typeof createVkobeBackend>[0]> = {}): Backend {
  const defaults = { client: host, inCluster: true, clock: systemClock, log: silentLog, syncImage: 'kobe' }
  const backend = createVkobeBackend({ ...defaults, ...options })
  onTestFinished(() => backend.close())
  return backend
}

function member(name: string, vkobe: object = {}, cluster: object = {}): MemberTarget {
  const backend = { type: 'vkobe' as const, vkobe: { serviceCidr: '10.96.0.0/12', ...vkobe } }
  const { spec } = withClusterPoolDefaults({
    metadata: { name },
    spec: { backend, cluster: { version: '1.34', ...cluster } },
  })
  return { ...spec, namespace, name, uid: `uid-${name}` }
}

const serverOf = ({ name }: MemberTarget) => host.get(STATEFUL_SETS, { namespace, name: `${name}-server` })
const podOf = async (target: MemberTarget) => (await serverOf(target)).spec.template
const ownPolicy = ({ name }: MemberTarget) => ({ namespace, name: `${name}-isolation` })
const policiesOf = (target: MemberTarget) =>
  Promise.all(
    [ownPolicy(target), { namespace: guestNamespaceOf(target), name: 'kobe' }].map((ref) =>
      host.get(NETWORK_POLICIES, ref),
    ),
  )
const findings = async () => judgeHost(await surveyHost(host, namespace)).map(({ message }) => message)

/** As an earlier release has left them: with other rules, and without a record of them. */
async function outdate(target: MemberTarget): Promise<void> {
  const body = { metadata: { annotations: null }, spec: { egress: [{ ports: [{ port: 53 }] }] } }
  for (const policy of await policiesOf(target))
    await host.patch(NETWORK_POLICIES, refOf(policy), { type: 'merge', body })
}

describe('on an ordinary host', () => {
  test('the doctor finds nothing to mind', async () => {
    expect(await findings()).toEqual(['nothing was found that members must mind'])
  })

  test("a member runs as a fixed user on Linux nodes of its image's architecture, unless its pool selects nodes", async () => {
    const placement = { node: { selector: { matchLabels: { pool: 'a' } } } }
    const targets = [member('plain'), member('placed', {}, { placement })]
    for (const target of targets) await open({ syncArch: 'arm64' }).ensure(target)
    const [plain, placed] = await Promise.all(targets.map(podOf))
    expect(plain?.spec.securityContext).toMatchObject({ runAsUser: 65_532, fsGroup: 65_532 })
    expect(plain?.spec.nodeSelector).toEqual({ 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'arm64' })
    expect(placed?.spec.nodeSelector).toEqual({ 'kubernetes.io/os': 'linux', pool: 'a' })
  })

  test('an idle member does not ask the autoscaler to spare it', async () => {
    const target = member('idle')
    await open().ensure(target)
    expect((await podOf(target)).metadata?.annotations).toBeUndefined()
  })

  test('the policies of an existing member are mended once, and its pod stays', async () => {
    const [backend, target] = [open({ ownPod: { addresses: [], resolvers: ['10.96.0.10'] } }), member('old')]
    await backend.ensure(target)
    const [created, set] = [await policiesOf(target), await serverOf(target)]
    await outdate(target)
    const specs = () => backend.ensure(target).then(() => policiesOf(target))
    await expect.poll(specs).toMatchObject(created.map(({ metadata: { uid }, spec }) => ({ metadata: { uid }, spec })))
    expect(JSON.stringify(created[0])).toContain('10.96.0.10/32')
    expect(await serverOf(target)).toEqual(set)
    const writeless = { ...host, patch: () => Promise.reject(new Error('written again')) }
    await open({ client: writeless, ownPod: { addresses: [], resolvers: ['10.96.0.10'] } }).ensure(target)
  })

  test("a right that the roles lack is named, and the guest's policy follows with the roles", async () => {
    const target = member('limited')
    await open().ensure(target)
    await outdate(target)
    const refuse = () => Promise.reject(new KubeError('Forbidden', 'forbidden'))
    const get: KubeClient['get'] = (type, ref) =>
      type.kind === 'Service' && ref.name === API.name ? refuse() : host.get(type, ref)
    expect(await open({ client: { ...host, get } }).ensure(target)).toMatchObject({
      reason: 'HostRefused',
      message: expect.stringContaining('deploy/rbac/vkobe.yaml'),
    })
    const client: KubeClient = {
      ...host,
      patch: (type, ref, ...rest) => (ref.namespace === namespace ? host.patch(type, ref, ...rest) : refuse()),
    }
    const isMended = async () =>
      (await policiesOf(target)).map((policy) => JSON.stringify(policy).includes('198.18.0.0'))
    expect(await open({ client }).ensure(target)).toMatchObject({ state: 'Provisioning' })
    expect(await isMended()).toEqual([true, false])
    await open().ensure(target)
    expect(await isMended()).toEqual([true, true])
  })

  test("a member's policy follows the addresses of the host's API, and keeps one that is away for a restart", async () => {
    let [now, address] = [0, '10.0.0.1']
    const get: KubeClient['get'] = async (type, ref) => ({
      ...(await host.get(type, ref)),
      ...(type.kind === ENDPOINT_SLICES.kind && { endpoints: [{ addresses: [address] }] }),
    })
    const clock = Object.assign(Object.create(systemClock), { monotonic: () => now })
    const [backend, target] = [open({ client: { ...host, get }, clock }), member('moved')]
    const allowed = async () => {
      await backend.ensure(target)
      return JSON.stringify(await policiesOf(target)).match(/10\.0\.0\.[12](?=\/32)/g)
    }
    expect(await allowed()).toEqual(['10.0.0.1'])
    ;[now, address] = [60_000, '10.0.0.2']
    await expect.poll(allowed).toEqual(['10.0.0.1', '10.0.0.2'])
    now = 3_600_000
    await expect.poll(allowed).toEqual(['10.0.0.2'])
  })
})

describe('on other hosts', () => {
  test('with Cilium, an existing member gets a policy for the API server, which goes with it', async () => {
    const [confined, free] = [member('confined'), member('free', { networkPolicy: false })]
    await open().ensure(confined)
    await playHost(host, 'cilium')
    const backend = open()
    for (const target of [confined, free]) await backend.ensure(target)
    const names = async () => (await host.list(CILIUM_POLICIES)).items.map(({ metadata }) => metadata.name)
    expect(await names()).toEqual(['confined-isolation'])
    await expect.poll(() => backend.destroy(confined).then(names)).toEqual([])
    expect(await findings()).toContainEqual(expect.stringContaining('it has Cilium'))
  })

  test('on OpenShift, a member leaves its user and its groups to the host', async () => {
    await playHost(host, 'openShift')
    const target = member('assigned')
    await open().ensure(target)
    const pod = await podOf(target)
    expect(pod.spec.securityContext).toHaveProperty('runAsNonRoot', true)
    expect(JSON.stringify(pod)).not.toMatch(/runAsUser|runAsGroup|fsGroup/)
    const { data } = await host.get(CONFIG_MAPS, { namespace, name: 'assigned-config' })
    expect(data?.['settings.json']).toContain('"hostAssignsUsers":true')
    expect(await findings()).toContainEqual(expect.stringContaining('it is OpenShift'))
  })

  test('where pods have public addresses, a pool warns until it blocks their range', () => {
    const warnings = (address: string, vkobe?: object) =>
      open({ ownPod: { addresses: ['fe80::1', address], resolvers: [] } }).ignoredSettings?.(
        member('open', { serviceCidr: undefined, ...vkobe }),
      )
    expect(warnings('2001:db8::5')).toEqual([expect.stringMatching(/2001:db8::5.*spec.backend.vkobe.blockEgress/)])
    expect(warnings('2001:db8::5', { blockEgress: ['2001:db8::/56'] })).toEqual([])
    expect(warnings('198.19.0.5')).toEqual([])
  })

  test('the doctor recognises the Amazon VPC CNI, public pods and mixed architectures', async () => {
    await playHost(host, 'amazonVpcCni')
    const pod = await host.create(PODS, {
      metadata: { namespace, name: 'kobe' },
      spec: { containers: [{ name: 'main', image: 'kobe' }] },
    })
    const status = { podIP: '2001:db8::5', podIPs: [{ ip: '2001:db8::5' }] }
    await host.patch(PODS, refOf(pod), { type: 'merge', body: { status } }, { subresource: 'status' })
    for (const [os, arch] of ['linux arm64', 'linux s390x', 'windows amd64'].map((one) => one.split(' '))) {
      const labels = { 'kubernetes.io/os': os!, 'kubernetes.io/arch': arch! }
      await host.create(NODES, { metadata: { name: arch!, labels } })
    }
    expect((await findings()).join('\n')).toMatch(
      /Amazon VPC CNI.*such as 2001:db8::5.*architectures arm64 and s390x,/s,
    )
  })
})
