/**
 * vkobe members on the test cluster. For both control planes: their start and their memory. For the syncer: the start of a pod beside
 * that of the host's own pods, what it does while idle, and its processor time for 20 and for 200 pods. Last, many embedded members
 * at once. The arguments are the number of timed pod starts (0 leaves out the pods) and the number of those members.
 *
 *   npm run bench -- vkobe [starts] [members] [--baseline <commit>] [--rounds 1]
 *
 * With a baseline, the two commits' own scripts take turns, each on a cluster of its own, and `BOUNDS` decide the exit code.
 */
import { randomInt } from 'node:crypto'
import { loadavg } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { GIVEN_CLUSTER } from '../scripts/cluster/clusters.ts'
import { NAMESPACES, SERVICES } from '../src/api/builtin/core.ts'
import { PODS } from '../src/api/builtin/pod.ts'
import { createInformer } from '../src/kube/cache/informer.ts'
import type { KubeClient } from '../src/kube/client/client.ts'
import { ownName } from '../test/support/harness/given-cluster.ts'
import { type ControlPlane, startVkobeWorld, type VkobeLease } from '../test/support/harness/vkobe/world.ts'
import { compareWithBaseline } from './support/beside-baseline.ts'
import { summarize } from './support/statistics.ts'
import { type MemberStart, startMany, timeStart, workingSetOf } from './support/vkobe-members.ts'

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { baseline: { type: 'string' }, rounds: { type: 'string', default: '1' } },
})
const STARTS = Number(positionals[0] ?? 10)
const MEMBERS = Number(positionals[1] ?? 50)
/** They guard against regressions from 46461230. */
const BOUNDS = { firstMemberMs: { ratio: 1.15 }, allMembersMs: { ratio: 1.15 }, syncerCpuMs: { ratio: 1.15 } }
/** The kubelet looks once a second, which matters more for the shorter start. */
const MEMBER_STARTS = { upstream: 1, embedded: 5 }
const IDLE_MS = 60_000
const namespace = ownName('bench')
/** The syncer has no right to write other kinds on the host. */
const HOST_KINDS =
  /resource="(pods|secrets|configmaps|services|endpointslices|persistentvolumeclaims|poddisruptionbudgets)"/
/** An API server renews a Lease of its own, and reviews are not stored. */
const GUEST_KINDS = /resource="(?!leases|\w*reviews)\w+"/

if (flags.baseline !== undefined) {
  process.exit(
    compareWithBaseline({
      name: 'vkobe',
      args: [String(STARTS), String(MEMBERS)],
      baseline: flags.baseline,
      rounds: Number(flags.rounds),
      figures(printed) {
        const { members, many, syncerCost } = printed as Printed
        return {
          firstMemberMs: members.embedded.createToReadyMs,
          allMembersMs: many.allReadyMs,
          ...(syncerCost && { syncerCpuMs: syncerCost.many.cpuMs }),
        }
      },
      bounds: BOUNDS,
    }),
  )
}

interface Printed {
  readonly members: { readonly embedded: MemberStart }
  readonly many: Awaited<ReturnType<typeof startMany>>
  readonly syncerCost?: Awaited<ReturnType<typeof measurePods>>['syncerCost']
}

const stop = new AbortController()
const world = await startVkobeWorld()
try {
  console.log(JSON.stringify({ bench: 'vkobe', ...(await measure()), load: loadavg()[0] }, null, 2))
} catch (error) {
  // A failure of the cleanup would hide a thrown error.
  console.error(error)
  process.exitCode = 1
  await world.report()
} finally {
  stop.abort()
  await removePools().finally(() => world.dispose())
}

/** A cluster of our own goes as a whole. */
async function removePools(): Promise<void> {
  if (GIVEN_CLUSTER === undefined) return
  const left = await world.host('get', 'clusterpools', '-o=jsonpath={.items[*].metadata.name}')
  for (const pool of left.split(' ').filter(Boolean)) await world.removePool(pool)
}

async function measure(): Promise<object> {
  const [upstream, embedded] = [await startMember('upstream'), await startMember('embedded')]
  const idle = await measureIdle(upstream.lease, upstream.member)
  const memory = {
    upstream: await workingSetOf(world, upstream.member),
    embedded: await workingSetOf(world, embedded.member),
  }
  const members = {
    upstream: { ...upstream.start, workingSetMiB: memory.upstream },
    embedded: { ...embedded.start, workingSetMiB: memory.embedded },
  }
  // The rest may be too much for a small machine, and these figures should survive that.
  console.error(JSON.stringify({ members, idle }))
  await Promise.all([upstream.guest.clear(), world.removePool(embedded.pool)])
  const { met: podsMet, ...pods } = STARTS === 0 ? { met: {} } : await measurePods(upstream.guest, upstream.member)
  await world.removePool(upstream.pool)
  console.error(`${MEMBERS} members`)
  const many = await startMany(world, 'many', MEMBERS)
  const met = {
    ...podsMet,
    'the syncer idles under 100 MiB': idle.residentMiB < 100,
    'the syncer writes nothing while idle': idle.writes === 0,
    'embedded takes at most half the memory': memory.embedded.total <= memory.upstream.total / 2,
    'embedded takes at most a quarter of the time to Ready': embedded.start.podReadyMs <= upstream.start.podReadyMs / 4,
    [`${MEMBERS} embedded members are Ready together`]: many.ready === MEMBERS && many.restarts === 0,
  }
  return { members, idle, ...pods, many, met }
}

/** Takes the median of several starts. The last member is leased, and gets a Service and five pods. */
async function startMember(controlPlane: ControlPlane) {
  const starts: MemberStart[] = []
  let pool = ''
  for (let run = 1; run <= MEMBER_STARTS[controlPlane]; run += 1) {
    console.error(`member ${run} with the control plane ${controlPlane}`)
    if (pool !== '') await world.removePool(pool)
    pool = `${controlPlane}${run}`
    starts.push(await timeStart(world, pool, controlPlane))
  }
  const lease = await world.lease(pool)
  const guest = await podsOf(lease.client)
  const spec = { ports: [{ port: 80 }], selector: { app: 'bench' } }
  await lease.client.create(SERVICES, { metadata: { namespace, name: 'idle' }, spec })
  await guest.run(5)
  const median = (field: keyof MemberStart): number =>
    starts.map((one) => one[field]).sort((left, right) => left - right)[starts.length >> 1] ?? Number.NaN
  const start = {
    servingMs: median('servingMs'),
    podReadyMs: median('podReadyMs'),
    createToReadyMs: median('createToReadyMs'),
  }
  return { pool, lease, guest, start, member: `${lease.cluster_name}-server-0` }
}

async function measureIdle({ client }: VkobeLease, member: string) {
  console.error('idle')
  await setTimeout(10_000)
  const counters = () =>
    Promise.all([writesTo(world.client, HOST_KINDS), writesTo(client, GUEST_KINDS), syncerOf(member)])
  const [hostBefore, guestBefore, busy] = await counters()
  await setTimeout(IDLE_MS)
  const [hostAfter, guestAfter, rested] = await counters()
  const written = { host: increases(hostBefore, hostAfter), guest: increases(guestBefore, guestAfter) }
  const writes = [...written.host, ...written.guest].reduce((sum, { count }) => sum + count, 0)
  const cpuMs = rested.cpuMs - busy.cpuMs
  return { seconds: IDLE_MS / 1000, writes, written, cpuMs, residentMiB: rested.residentMiB }
}

/** The number of requests, by the series of the API server's metric, which names the verb and the resource. */
type Writes = ReadonlyMap<string, number>

function increases(before: Writes, after: Writes): { series: string; count: number }[] {
  return [...after]
    .map(([series, count]) => ({ series, count: count - (before.get(series) ?? 0) }))
    .filter(({ count }) => count !== 0)
}

async function measurePods(guest: Pods, member: string) {
  const podStartMs = await compareStarts(await podsOf(world.client), guest)
  const [few, many] = [await costOf(guest, member, 20), await costOf(guest, member, 200)]
  const ratio = Math.round((10 * many.cpuMs) / few.cpuMs) / 10
  const met = {
    'a pod is Running at most 500 ms later': podStartMs.later <= 500,
    '200 pods cost at most 12 times as much as 20': ratio <= 12,
  }
  return { podStartMs, syncerCost: { few, many, ratio }, met }
}

type Pods = Awaited<ReturnType<typeof podsOf>>

async function podsOf(client: KubeClient) {
  await client.create(NAMESPACES, { metadata: { name: namespace } })
  const account = () => client.raw('GET', `/api/v1/namespaces/${namespace}/serviceaccounts/default`)
  await world.until('the namespace has its ServiceAccount', () => account().then(Boolean, () => false))
  const pods = createInformer(client, PODS, { namespace })
  await pods.start(stop.signal)
  const running = (): number => pods.list().filter(({ status }) => status?.phase === 'Running').length
  const spec = { terminationGracePeriodSeconds: 1, containers: [{ name: 'main', image: 'registry.k8s.io/pause:3.10' }] }
  return {
    /** Creates pods, and returns the milliseconds until the last of them is Running. */
    async run(count: number): Promise<number> {
      const [wanted, before] = [running() + count, performance.now()]
      let reached: number | undefined
      const unsubscribe = pods.on(() => {
        if (running() >= wanted) reached ??= performance.now()
      })
      for (let made = 0; made < count; made += 1) {
        await client.create(PODS, { metadata: { namespace, generateName: 'pod-', labels: { app: 'bench' } }, spec })
      }
      await world.until(`${count} pods are Running`, () => reached !== undefined)
      unsubscribe()
      return (reached ?? Number.NaN) - before
    },
    async clear(): Promise<void> {
      // One request for 200 pods could outlast the client's timeout.
      for (const { metadata } of pods.list()) await client.delete(PODS, { namespace, name: metadata.name })
      await world.until('the pods are gone', () => pods.list().length === 0)
    },
  }
}

async function compareStarts(host: Pods, guest: Pods) {
  const series = new Map([host, guest].map((pods) => [pods, [] as number[]]))
  for (let run = 1; run <= STARTS; run += 1) {
    console.error(`start ${run} of ${STARTS}`)
    for (const [pods, values] of series) {
      // A kubelet looks at its containers once a second, and the series must not fall in step with that.
      await setTimeout(randomInt(1000))
      values.push(await pods.run(1))
    }
  }
  await Promise.all([host.clear(), guest.clear()])
  const figures = (pods: Pods) => {
    const values = series.get(pods) ?? []
    return { ...summarize(values), mean: Math.round(values.reduce((sum, value) => sum + value) / values.length) }
  }
  return { host: figures(host), guest: figures(guest), later: figures(guest).mean - figures(host).mean }
}

/** From the first create until the last pod is gone. */
async function costOf(guest: Pods, member: string, pods: number) {
  console.error(`${pods} pods`)
  const before = await syncerOf(member)
  const runningMs = Math.round(await guest.run(pods))
  const { residentMiB } = await syncerOf(member)
  await guest.clear()
  return { pods, runningMs, residentMiB, cpuMs: (await syncerOf(member)).cpuMs - before.cpuMs }
}

async function syncerOf(member: string): Promise<{ cpuMs: number; residentMiB: number }> {
  const text = await world.host('exec', member, '-c=syncer', '--', 'cat', '/proc/1/stat', '/proc/1/status')
  // The user and system times, in hundredths of a second.
  const [user, system] = text
    .slice(text.indexOf(') ') + 2)
    .split(' ')
    .slice(11, 13)
  const residentMiB = Math.round(Number(/^VmRSS:\s+(\d+)/m.exec(text)?.[1]) / 1024)
  return { cpuMs: 10 * (Number(user) + Number(system)), residentMiB }
}

/** Counts the requests of all clients, also those that change nothing, so it is an upper bound for the syncer's. */
async function writesTo(client: KubeClient, kinds: RegExp): Promise<Writes> {
  const lines = String(await client.raw('GET', '/metrics'))
    .split('\n')
    .filter((line) => /^apiserver_request_total\{.*verb="(POST|PUT|PATCH|APPLY|DELETE)"/.test(line) && kinds.test(line))
    .filter((line) => !/subresource="(exec|token)"/.test(line))
  return new Map(lines.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.split(' ').at(-1))]))
}
