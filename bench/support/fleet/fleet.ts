/** Generates a cluster of 60 workers from a seed, and runs it with the real workload controllers on a virtual clock. */

import { PODS } from '../../../src/api/builtin/pod.ts'
import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { FakeApiServer, isReady, type Stored } from '../../../test/explore/clusters/api-server.ts'
import { onePerNode, requesting, spreadByZone } from '../../../test/explore/clusters/full-nodes.ts'
import { startCluster } from '../../../test/explore/clusters/run-scenario.ts'
import type { App, Scenario } from '../../../test/explore/clusters/scenario.ts'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { seededRandom } from '../../../test/support/fixtures/seeded-random.ts'

export const WORKERS = 60
const MILLICORES = WORKERS * 4_000
const ZONE = 'topology.kubernetes.io/zone'
const DAEMON_MILLICORES = 50

/** Returns a value between the limits whose logarithm is roughly normal around that of the median. */
function skewed(random: () => number, low: number, median: number, high: number): number {
  const spread = (random() + random() + random() - 1.5) / 1.5
  return Math.min(high, Math.max(low, median * (high / median) ** (1.6 * spread)))
}

/** Returns the time of each node's command, or of the boot of its successor. */
function workTimesMs(seed: number): number[] {
  const random = seededRandom(seed * 7_919)
  return Array.from({ length: WORKERS }, () => Math.round(skewed(random, 120, 220, 720)) * 1000)
}

/** Returns 60 Deployments, four StatefulSets and three DaemonSets, whose requests fill this share of the workers. */
export function appsOfFleet(seed: number, fill: number): App[] {
  const random = seededRandom(seed)
  const between = (low: number, high: number): number => low + Math.floor(random() * (high - low + 1))
  const sizes = [
    ...Array.from({ length: 4 }, () => 1),
    ...Array.from({ length: 34 }, () => between(2, 3)),
    ...Array.from({ length: 18 }, () => between(4, 9)),
    ...Array.from({ length: 4 }, () => between(20, 37)),
    ...Array.from({ length: 4 }, () => 3),
  ]
  const weights = sizes.map(() => 0.3 + 1.4 * random())
  const total = sizes.reduce((sum, replicas, at) => sum + replicas * (weights[at] ?? 1), 0)
  const room = fill * MILLICORES - 3 * WORKERS * DAEMON_MILLICORES
  const apps = sizes.map((replicas, at): App => {
    const isSet = at >= 60
    const name = isSet ? `db${at - 59}` : `app${at + 1}`
    const rule = isSet || replicas === 1 ? 1 : random()
    const placement = rule < 0.2 ? spreadByZone(name) : rule < 0.36 && replicas < 10 && onePerNode(name)
    const hasBudget = replicas > 1 && (isSet ? at > 60 : random() < 0.85)
    return {
      name,
      replicas,
      kind: isSet ? 'StatefulSet' : 'Deployment',
      pod: { ...requesting(`${Math.round((room * (weights[at] ?? 1)) / total)}m`), ...placement },
      script: { 'ready-delay': `${Math.round(skewed(random, 5, 17, 90))}s`, 'stop-delay': `${between(5, 30)}s` },
      ...(hasBudget && { budget: { name, spec: { maxUnavailable: replicas > 4 ? '25%' : 1 } } }),
    }
  })
  const daemon = (name: string): App => ({
    name,
    kind: 'DaemonSet',
    replicas: 0,
    pod: requesting(`${DAEMON_MILLICORES}m`),
    script: { 'ready-delay': '8s' },
  })
  // The databases and the DaemonSets come first, because only some nodes can take their pods.
  return [...['logs', 'metrics', 'network'].map(daemon), ...apps.slice(60), ...apps.slice(0, 60)]
}

/** Gives each member of a StatefulSet a volume in a zone of its own. */
function attachVolume(api: FakeApiServer, pod: Stored): void {
  const { name, ownerReferences } = pod.metadata
  if (ownerReferences?.[0]?.kind !== 'StatefulSet') return
  pod.spec.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }]
  if (api.all(VOLUME_CLAIMS).some(({ metadata }) => metadata.name === name)) return
  const claimRef = { namespace: 'default', name }
  const zone = 'abc'[Number(name.split('-').at(-1))]
  const required = { nodeSelectorTerms: [{ matchExpressions: [{ key: ZONE, operator: 'In', values: [zone] }] }] }
  const spec = { csi: { driver: 'disks.example.com' }, claimRef, nodeAffinity: { required } }
  api.create(PERSISTENT_VOLUMES, { metadata: { name }, spec, status: { phase: 'Bound' } })
  api.create(VOLUME_CLAIMS, { metadata: claimRef, spec: { volumeName: name } })
}

export interface FleetOptions {
  readonly seed: number
  readonly fill: number
  readonly operation: 'maintain' | 'rotation'
  /** How many nodes may go at a time. */
  readonly places: number
}

export type Fleet = Awaited<ReturnType<typeof startFleet>>

export async function startFleet({ seed, fill, operation, places }: FleetOptions, clock = new FakeClock()) {
  Math.random = seededRandom(seed)
  const api = new FakeApiServer(clock)
  const apps = appsOfFleet(seed, fill)
  const scenario: Scenario = {
    ...{ seed, operation, workers: WORKERS, maxUnavailable: places },
    ...{ repeats: 0, mends: false, readsOwners: false },
    ingredients: [{ name: 'fleet', apps }],
  }
  const world = { scenario, api, clock, log: silentLog }
  await startCluster(world, (pod) => attachVolume(api, pod))
  await clock.advance(180_000)
  const unready = api.all(PODS).filter((pod) => !isReady(pod))
  if (unready.length > 0) throw new Error(`seed ${seed}: ${unready.length} pods do not run before the first node goes`)
  return { ...world, apps, places, workMs: workTimesMs(seed) }
}
