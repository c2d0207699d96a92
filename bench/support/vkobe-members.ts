/** The start and the memory of vkobe members, as their host sees them. */
import { readFileSync } from 'node:fs'
import { PODS, type Pod } from '../../src/api/builtin/pod.ts'
import { isReady } from '../../src/backends/parts/pods/causes.ts'
import { createInformer } from '../../src/kube/cache/informer.ts'
import { processesOf } from '../../test/contract/pod-servers.ts'
import { CONTROL_NODE, type ControlPlane, NAMESPACE, type VkobeWorld } from '../../test/support/harness/vkobe/world.ts'

/** The process of the pod's first container. Node.js names its process after its main thread. */
const FIRST_PROGRAM = { upstream: 'etcd', embedded: 'node-MainThread' }
const SYNCER_CONTAINER = { upstream: 'syncer', embedded: 'control-plane' }

export interface MemberStart {
  /** From the start of the pod's first container until the syncer serves. */
  readonly servingMs: number
  /** From the same moment until the kubelet reports the pod Ready. */
  readonly podReadyMs: number
  /** From the creation of the pool until its member has passed the default gates. */
  readonly createToReadyMs: number
}

/** Creates a pool whose one member is not replaced when it is leased. */
export async function timeStart(world: VkobeWorld, pool: string, controlPlane: ControlPlane): Promise<MemberStart> {
  const stop = new AbortController()
  const pods = createInformer(world.client, PODS, { namespace: NAMESPACE })
  let ready: { pod: Pod; at: number } | undefined
  pods.on(({ object: pod }) => {
    if (pod.metadata.name.startsWith(`pool-${pool}-`) && isReady(pod)) ready ??= { pod, at: Date.now() }
  })
  try {
    await pods.start(stop.signal)
    const before = Date.now()
    await world.makePool(pool, { scaling: { minReady: 1, maxClusters: 1 }, vkobe: { controlPlane } })
    await world.ready(pool)
    const createToReadyMs = Date.now() - before
    if (ready === undefined) throw new Error(`no pod of pool ${pool} was seen to become Ready`)
    const { name, uid } = ready.pod.metadata
    const startedAt = startOf(processesOf(uid, FIRST_PROGRAM[controlPlane]))
    const log = await world.host('logs', name, `-c=${SYNCER_CONTAINER[controlPlane]}`)
    const servingAt = Date.parse(/"time":"([^"]+)".*the syncer is ready/.exec(log)?.[1] ?? '')
    return { servingMs: servingAt - startedAt, podReadyMs: ready.at - startedAt, createToReadyMs }
  } finally {
    stop.abort()
  }
}

/** A pod's status has whole seconds only. The kernel, which the nodes share with this machine, counts hundredths since its boot. */
function startOf([pid]: readonly number[]): number {
  if (pid === undefined) throw new Error('this benchmark needs a cluster whose nodes run on this machine')
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  const ticks = Number(stat.slice(stat.indexOf(') ') + 2).split(' ')[19])
  return Math.round(Date.now() - 1000 * Number.parseFloat(readFileSync('/proc/uptime', 'utf8')) + 10 * ticks)
}

/** By container, as the kubelet reports it. `pod` is a regular expression. */
export async function workingSetOf(
  world: VkobeWorld,
  pod: string,
): Promise<Record<string, number> & { total: number }> {
  const lines = String(await world.client.raw('GET', `/api/v1/nodes/${CONTROL_NODE}/proxy/metrics/resource`))
  const series = new RegExp(`^container_memory_working_set_bytes\\{container="(.+?)".*pod="${pod}"\\} (\\S+)`, 'gm')
  const sizes: Record<string, number> = {}
  for (const [, name = '', bytes] of lines.matchAll(series))
    sizes[name] = (sizes[name] ?? 0) + Math.round(Number(bytes) / 2 ** 20)
  if (Object.keys(sizes).length === 0) throw new Error(`the kubelet reports no memory of pod ${pod}`)
  return { ...sizes, total: Object.values(sizes).reduce((sum, size) => sum + size) }
}

/** Fills one pool with members of the embedded control plane, all on one node. */
export async function startMany(world: VkobeWorld, pool: string, count: number) {
  const before = Date.now()
  await world.makePool(pool, { scaling: { minReady: count, maxClusters: count }, vkobe: { controlPlane: 'embedded' } })
  await world.ready(pool, count)
  const allReadyMs = Date.now() - before
  const { items } = await world.client.list(PODS, { namespace: NAMESPACE })
  const pods = items.filter(({ metadata }) => metadata.name.startsWith(`pool-${pool}-`))
  const containers = pods.flatMap(({ status }) => status?.containerStatuses ?? [])
  return {
    ready: Math.min(world.members(pool, 'Ready').length, pods.filter(isReady).length),
    allReadyMs,
    restarts: containers.reduce((sum, { restartCount }) => sum + restartCount, 0),
    workingSetMiB: (await workingSetOf(world, `pool-${pool}-[^"]+`)).total,
  }
}
