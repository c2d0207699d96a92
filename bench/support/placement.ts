/** CPU time of placing the pods of a batch of 50 nodes, from a new observation: building the indexes is included. */
import { nodeOf, restartedNode } from '../../src/core/placement/future-nodes.ts'
import type { SchedulingFacts, Verdict } from '../../src/core/placement/model.ts'
import { placePods } from '../../src/core/placement/place-pods.ts'
import {
  boundVolume,
  type PodInput,
  placementNode,
  placementPod,
  requiring,
  schedulingFacts,
} from '../../test/support/fixtures/placement.ts'
import { summarize } from './statistics.ts'

const NODES = 5_000
const PODS_PER_NODE = 30
export const BATCH = 50
export const REPLICAS = 25
export const ROUNDS = 5
const ZONE = 'topology.kubernetes.io/zone'
const HOSTNAME = 'kubernetes.io/hostname'

export const LIMIT_MS = 1_000
/** Ten times the size may cost this many times as much: a larger heap also misses the processor's caches more often. */
const MAX_GROWTH = 15

/** Of ten workloads, one each has anti-affinity, a spread over zones, a spread over nodes, a node selector, and volumes. */
function constraintsOf(workload: number, pod: string): PodInput {
  const labelSelector = { matchLabels: { app: `app-${workload}` } }
  const spread = (topologyKey: string) => ({
    topologySpreadConstraints: [{ topologyKey, labelSelector, maxSkew: 2, whenUnsatisfiable: 'DoNotSchedule' }],
  })
  const apart = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: HOSTNAME, labelSelector }] }
  const kinds = [
    { affinity: { podAntiAffinity: apart } },
    spread(ZONE),
    spread(HOSTNAME),
    { nodeSelector: { os: 'linux' } },
    { claim: pod },
  ]
  return kinds[workload % 10] ?? {}
}

export function clusterOf(size: number, cpu: string): SchedulingFacts {
  const zoneOf = (node: number): string => `zone-${node % 3}`
  const nodes = Array.from({ length: size }, (_unused, at) =>
    placementNode(`node-${at}`, { labels: { [ZONE]: zoneOf(at), os: 'linux' }, allocatable: { cpu } }),
  )
  const pods = Array.from({ length: size * PODS_PER_NODE }, (_unused, at) => {
    const workload = Math.floor(at / REPLICAS)
    const input = { owner: `app-${workload}`, ...constraintsOf(workload, `pod-${at}`) }
    return placementPod(`pod-${at}`, `node-${at % size}`, input)
  })
  const volumes = pods.flatMap(({ metadata: { name }, spec }, at) =>
    spec?.volumes ? boundVolume(name, name, { nodeAffinity: { required: requiring(ZONE, zoneOf(at % size)) } }) : [],
  )
  return schedulingFacts({ nodes, pods, volumes })
}

interface Measured {
  readonly p50: number
  readonly verdicts: Partial<Record<Verdict, number>>
}

function measure(size: number, cpu: string): Measured {
  const cluster = clusterOf(size, cpu)
  // Far apart, so that the batch holds as many different workloads as it can.
  const leaving = Array.from({ length: BATCH }, (_unused, at) => `node-${(at * size) / BATCH}`)
  const verdicts: Measured['verdicts'] = {}
  const times = Array.from({ length: ROUNDS }, (_unused, round) => {
    const facts = { ...cluster }
    const before = process.cpuUsage()
    const afterwards = leaving.map((name) => restartedNode(nodeOf(facts, name)!))
    const placements = placePods(facts, { leaving, afterwards })
    const { user, system } = process.cpuUsage(before)
    if (round === 0) for (const { verdict } of placements) verdicts[verdict] = (verdicts[verdict] ?? 0) + 1
    return (user + system) / 1000
  })
  return { p50: summarize(times).p50, verdicts }
}

/** In the full cluster no pod finds room during the drain, so each is checked against every node. */
export function placementTimes(): { readonly figures: object; readonly problems: readonly string[] } {
  const clusters = Object.entries({ withRoom: '4', full: '3' }).map(([name, cpu]) => ({
    name,
    whole: measure(NODES, cpu),
    tenth: measure(NODES / 10, cpu),
  }))
  const problems = clusters.flatMap(({ name, whole, tenth }) => [
    ...(whole.p50 < LIMIT_MS
      ? []
      : [`placing a batch (${name}) took ${whole.p50} ms of CPU, not under ${LIMIT_MS} ms`]),
    ...(whole.p50 <= tenth.p50 * MAX_GROWTH
      ? []
      : [`placing a batch (${name}) grew from ${tenth.p50} ms to ${whole.p50} ms at ten times the size`]),
  ])
  const byName = Object.fromEntries(clusters.map(({ name, ...sizes }) => [name, sizes]))
  return { figures: { nodes: NODES, pods: NODES * PODS_PER_NODE, batch: BATCH, ...byName }, problems }
}
