/** vkobe on a host that enforces NetworkPolicies. Every connection stays within the test cluster. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { GIVEN_CLUSTER } from '../../../../scripts/cluster/clusters.ts'
import { Annotation, Label } from '../../../../src/api/v1alpha1/labels.ts'
import { workerNodes } from '../../../support/harness/given-cluster.ts'
import { enforcePolicies } from '../../../support/harness/policy-engine.ts'
import {
  createGuestNamespace,
  type GuestNamespace,
  POLL,
  service,
  webPod,
} from '../../../support/harness/vkobe/guest-namespace.ts'
import {
  CONTROL_PLANES,
  LIGHT,
  NAMESPACE,
  startVkobeWorld,
  TEST_MS,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'
import { needs } from '../../../support/needs.ts'

const SOON = { ...POLL, timeout: 90_000 }
const OWN = ['its API', 'its Service']
let world: VkobeWorld
/** One guest of each control plane, with its pod `web` on a node of its own. */
let guests: GuestNamespace[]

const onHost = (path: string, ...what: string[]) => world.host('get', ...what, `-o=jsonpath={${path}}`)

/** Tries all targets at once, and names those that accept the connection. The guest's DNS resolves the names. */
async function reachedBy(guest: GuestNamespace): Promise<string[]> {
  const other = guests.find((one) => one !== guest)!
  const inOther = (path: string, what: string) => other.kubectl(['get', what, `-o=jsonpath={${path}}`])
  const operators = '-l=app.kubernetes.io/component=operator'
  const targets = {
    'its API': 'kubernetes.default.svc.cluster.local 443',
    'its Service': `web.${guest.name} 80`,
    "the host's API": `${await onHost('.spec.clusterIP', '-n=default', 'service/kubernetes')} 443`,
    'a pod of the host': `${await onHost('.items[0].status.podIP', 'pods', operators)} 7443`,
    'the other guest': `${await inOther('.status.podIP', 'pod/web')} 8080`,
    "the other guest's Service": `${await inOther('.spec.clusterIP', 'service/web')} 80`,
    "the other guest's API": `${await onHost('.spec.clusterIP', `service/${other.lease.cluster_name}-api`)} 443`,
  }
  const tries = Object.entries(targets).map(
    ([name, to]) => `nc -w 3 ${to} </dev/null >/dev/null 2>&1 && echo "${name}" &`,
  )
  const output = await guest.exec('web', 'sh', '-c', `${tries.join('\n')}\nwait`)
  return Object.keys(targets).filter((name) => output.split('\n').includes(name))
}

const reached = () => Promise.all(guests.map(reachedBy))

describe.runIf(needs('kubectl', 'any-cluster', 'control-plane-images', 'image', 'policy-engine'))(
  'vkobe under a policy engine',
  { timeout: TEST_MS },
  () => {
    beforeAll(async () => {
      world = await startVkobeWorld({ nodes: 2, settings: ['vkobe.allowUnisolated=false'] })
    }, TEST_MS)
    beforeEach(({ onTestFailed }) => onTestFailed(() => world.report()))
    afterAll(() => world?.dispose(), TEST_MS)

    describe('a pool', firstLease)
    describe('two guests', flows)
    causes()
  },
)

function firstLease(): void {
  const vkobe = { controlPlane: 'embedded' } as const
  const isolation = async () => (await world.pool('first')).status?.isolation?.state
  const job = () => world.kobe.cli('with-lease', 'first', '--wait-timeout=2m', '--', 'true')
  afterAll(() => world.removePool('first'), TEST_MS)

  // The network plugin of a given cluster enforces policies from the start.
  if (!GIVEN_CLUSTER)
    test('says why it does not lease before the host has an engine, unless its owner accepts that', async () => {
      await world.makePool('first', { vkobe })
      await expect.poll(isolation, POLL).toBe('NotEnforced')
      const why = /does not enforce NetworkPolicies: Kobe has reached port 53 .*allowUnisolated/s
      expect(await job()).toMatchObject({ code: 125, stderr: expect.stringMatching(why) })
      const [member] = world.members('first', 'Ready')
      await world.makePool('first', { vkobe, allowUnisolated: true })
      await expect.poll(isolation, POLL).toBe('Accepted')
      expect(await job()).toMatchObject({ code: 0, stderr: expect.stringContaining(`${member?.metadata.name} `) })
    })

  test('leases once the host enforces, and also right after a restart of Kobe', async () => {
    await world.makePool('first', { vkobe })
    await world.ready('first')
    await enforcePolicies(world.cluster)
    await expect.poll(isolation, POLL).toBe('Enforced')
    await world.deploy('vkobe.allowUnisolated=false', 'logLevel=debug')
    expect(await isolation()).toBe('Enforced')
    await expect.poll(async () => (await job()).code, SOON).toBe(0)
  })
}

function flows(): void {
  beforeAll(async () => {
    await enforcePolicies(world.cluster)
    const starting = CONTROL_PLANES.map(async (controlPlane, index) => {
      const guest = await createGuestNamespace(world, await world.shared(controlPlane))
      const nodeSelector = { 'kubernetes.io/hostname': workerNodes()[index] }
      await guest.apply(webPod('web', 'hello', { nodeSelector }), service('web'))
      await guest.ready('web')
      return guest
    })
    guests = await Promise.all(starting)
  }, TEST_MS)

  test("reach their own API, DNS and Services, and neither each other, a pod of the host nor the host's API", async () => {
    await expect.poll(reached, SOON).toEqual([OWN, OWN])
  })

  test('are reached by their API servers', async () => {
    for (const { name, kubectl } of guests) {
      const page = `--raw=/api/v1/namespaces/${name}/services/web:http/proxy/`
      await expect.poll(() => kubectl(['get', page]), SOON).toBe('hello\n')
    }
  })

  test('reach all of that without the policies, which then return to the running members', async () => {
    const members = guests.map(({ lease }) => lease.cluster_name)
    const podUids = () => onHost('.items[*].metadata.uid', ...members.map((name) => `pod/${name}-server-0`))
    const before = await podUids()
    const policies = members.map((name) => `networkpolicy/${name}-isolation`)
    // The operator would put a deleted one back at once.
    await world.host('patch', ...policies, '--type=merge', '-p={"spec":{"ingress":[{}]}}')
    for (const { lease } of guests) await world.host('delete', `-n=${lease.hostNamespace}`, 'networkpolicy/kobe')
    await expect.poll(async () => (await reached()).map(({ length }) => length), SOON).toEqual([7, 7])

    // The members of earlier releases lack this record.
    await world.host('annotate', ...policies, `${Annotation.appliedPolicies}-`)
    await expect.poll(reached, SOON).toEqual([OWN, OWN])
    expect(await podUids()).toBe(before)
  })
}

function causes(): void {
  const allow = (...ports: object[]) =>
    world.apply({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'of-the-host', namespace: NAMESPACE },
      spec: { podSelector: { matchLabels: { [Label.role]: 'server' } }, policyTypes: ['Egress'], egress: [{ ports }] },
    })
  const cause = async () =>
    (await world.pool('blocked')).status?.conditions?.find(({ type }) => type === 'Notice')?.message ?? ''

  test("a pool says that its member cannot reach the host's API, then its DNS, and is Ready once both are allowed", async () => {
    await allow({ port: 1 })
    // Policies add up, so Kobe's own would open both.
    const vkobe = { ...LIGHT, networkPolicy: false }
    await world.makePool('blocked', { vkobe, readinessGates: [{ type: 'DNSHealthy' }] })
    await expect.poll(cause, POLL).toMatch(/no answer from the host's API server at https:.*allowControlPlaneEgress/)
    await allow({ protocol: 'TCP' })
    await expect.poll(cause, SOON).toMatch(/no answer from the host's DNS at \d.*allowControlPlaneEgress/)
    expect(world.members('blocked', 'Ready')).toEqual([])
    await allow({ protocol: 'TCP' }, { protocol: 'UDP' })
    await world.ready('blocked')
  })
}
