/**
 * A vkobe member on the test cluster: creation to Ready, memory, the start of a pod beside that of the host's own pods, what
 * the syncer does while idle, and its processor time for 20 and for 200 pods. The argument is the number of timed starts.
 */
import { randomInt } from 'node:crypto'
import { loadavg } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { NAMESPACES, SERVICES } from '../src/api/builtin/core.ts'
import { PODS } from '../src/api/builtin/pod.ts'
import { createInformer } from '../src/kube/cache/informer.ts'
import type { KubeClient } from '../src/kube/client/client.ts'
import { NAMESPACE, startVkobeWorld } from '../test/support/vkobe/world.ts'
import { summarize } from './support/statistics.ts'

const STARTS = Number(process.argv[2] ?? 20)
const IDLE_MS = 60_000
const POOL = 'bench'
const namespace = 'bench'
/** The syncer has no right to write other kinds on the host. */
const HOST_KINDS =
  /resource="(pods|secrets|configmaps|services|endpointslices|persistentvolumeclaims|poddisruptionbudgets)"/
/** An API server renews a Lease of its own, and reviews are not stored. */
const GUEST_KINDS = /resource="(?!leases|\w*reviews)\w+"/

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
  await world
    .host('delete', 'namespace', namespace, '--ignore-not-found', '--wait=false')
    .then(() => world.removePool(POOL))
    .finally(() => world.dispose())
}

async function measure(): Promise<object> {
  const before = performance.now()
  await world.makePool(POOL, { scaling: { minReady: 1, maxClusters: 1 } })
  await world.ready(POOL)
  const createToReadyMs = Math.round(performance.now() - before)
  const lease = await world.lease(POOL)
  const member = `${lease.cluster_name}-server-0`
  const [host, guest] = [await podsOf(world.client), await podsOf(lease.client)]
  const podStartMs = await compareStarts(host, guest)

  console.error('idle')
  await lease.client.create(SERVICES, {
    metadata: { namespace, name: 'idle' },
    spec: { ports: [{ port: 80 }], selector: { app: 'bench' } },
  })
  await guest.run(5)
  await setTimeout(10_000)
  const counters = () =>
    Promise.all([writesTo(world.client, HOST_KINDS), writesTo(lease.client, GUEST_KINDS), syncerOf(member)])
  const [hostBefore, guestBefore, busy] = await counters()
  await setTimeout(IDLE_MS)
  const [hostAfter, guestAfter, rested] = await counters()
  const writes = hostAfter - hostBefore + guestAfter - guestBefore
  const idle = { seconds: IDLE_MS / 1000, writes, cpuMs: rested.cpuMs - busy.cpuMs, residentMiB: rested.residentMiB }
  const memberWorkingSetMiB = await workingSetOf(member)
  // 200 pods may be too many for a small machine, and these figures should survive that.
  console.error(JSON.stringify({ createToReadyMs, memberWorkingSetMiB, podStartMs, idle }))
  await guest.clear()

  const [few, many] = [await costOf(guest, member, 20), await costOf(guest, member, 200)]
  const ratio = Math.round((10 * many.cpuMs) / few.cpuMs) / 10
  const met = {
    'a pod is Running at most 500 ms later': podStartMs.later <= 500,
    'the syncer idles under 100 MiB': idle.residentMiB < 100,
    'the syncer writes nothing while idle': writes === 0,
    '200 pods cost at most 12 times as much as 20': ratio <= 12,
  }
  return { createToReadyMs, memberWorkingSetMiB, podStartMs, idle, syncerCost: { few, many, ratio }, met }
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
async function writesTo(client: KubeClient, kinds: RegExp): Promise<number> {
  return String(await client.raw('GET', '/metrics'))
    .split('\n')
    .filter((line) => /^apiserver_request_total\{.*verb="(POST|PUT|PATCH|APPLY|DELETE)"/.test(line) && kinds.test(line))
    .filter((line) => !/subresource="(exec|token)"/.test(line))
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
}

/** By container, as its kubelet reports it. */
async function workingSetOf(member: string): Promise<Record<string, number>> {
  const { spec } = await world.client.get(PODS, { namespace: NAMESPACE, name: member })
  const lines = String(await world.client.raw('GET', `/api/v1/nodes/${spec.nodeName}/proxy/metrics/resource`))
  const series = new RegExp(`^container_memory_working_set_bytes\\{container="(.+?)".*pod="${member}"\\} (\\S+)`, 'gm')
  const sizes = [...lines.matchAll(series)].map(
    ([, name = '', bytes]) => [name, Math.round(Number(bytes) / 2 ** 20)] as const,
  )
  return { ...Object.fromEntries(sizes), total: sizes.reduce((sum, [, size]) => sum + size, 0) }
}
