/** The real operator on simulated nodes, for tests that span weeks. Every part runs on one virtual clock and does no I/O, so no jump in time races with a request. */
import { CONFIG_MAPS, EVENTS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { withManagedClusterDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import type { ManagedCluster, NodeSettings } from '../../../src/api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import type { RotationPolicy } from '../../../src/api/v1alpha1/rotation-policy.ts'
import { applyMergePatch } from '../../../src/embedded-kubernetes/control-plane/patch/merge-patch.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { FakeApiServer, type Stored } from '../../explore/clusters/api-server.ts'
import { CLUSTER, MACHINES, MINUTE_MS, startCluster, startOperator } from '../../explore/clusters/run-scenario.ts'
import { type App, restartOf } from '../../explore/clusters/scenario.ts'
import { FakeClock } from '../fakes/fake-clock.ts'

const { namespace } = CLUSTER
const STEP_MS = 10_000
/** How far time jumps while no node is in progress. */
const JUMP_MS = { baking: 19 * MINUTE_MS, open: 37 * MINUTE_MS, closed: 197 * MINUTE_MS }
/** More than the cluster needs to start. */
const LEAD_MS = 10 * MINUTE_MS

const APPS: App[] = [
  { name: 'web', kind: 'Deployment', replicas: 3, budget: { name: 'web', spec: { maxUnavailable: 1 } } },
  { name: 'db', kind: 'StatefulSet', replicas: 3 },
  { name: 'agent', kind: 'DaemonSet', replicas: 0 },
]

function jumpMs(api: FakeApiServer, now: number): number {
  const { operation, policy } = api.get(MANAGED_CLUSTERS, CLUSTER).status
  if (operation !== undefined) {
    const { phase, message = '' } = api.get(NODE_OPERATIONS, { name: operation.name, namespace }).status ?? {}
    if (phase === 'Frozen') throw new Error(`the operation is frozen: ${message}`)
    return (operation.batch ?? operation.outcome) === undefined && message.includes('bake time') ? JUMP_MS.baking : 0
  }
  if (['Drifted', 'Operating', 'NoData'].includes(policy?.reason)) return 0
  return policy?.nextWindow ? Math.min(JUMP_MS.closed, Date.parse(policy.nextWindow) - now) : JUMP_MS.open
}

export async function startVirtualWorld(from: string, workers: number) {
  const clock = new FakeClock(Date.parse(from) - LEAD_MS)
  const [api, staging] = [new FakeApiServer(clock), new FakeApiServer(clock)]
  const world = { scenario: restartOf({ apps: APPS }, { workers }), api, clock, log: silentLog }
  await startCluster(world)
  const kill = startOperator(world, { staging })
  await clock.advance(Date.parse(from) - clock.now())
  const cordons: number[] = []
  api.listeners.push(({ object, old }) => {
    if (object.spec?.unschedulable && !old?.spec?.unschedulable) cordons.push(clock.now())
  })
  const cluster = (): ManagedCluster => api.get(MANAGED_CLUSTERS, CLUSTER)
  const machines = () => [...recordsOf(api.get(CONFIG_MAPS, MACHINES)).values()]
  const patched = (body: object) => withManagedClusterDefaults(applyMergePatch(cluster(), body) as Stored)
  const patchCluster = (spec: object) => api.client().replace(MANAGED_CLUSTERS, patched({ spec }) as Stored)

  async function runUntil(isReached: (cluster: ManagedCluster) => boolean): Promise<ManagedCluster> {
    for (const deadline = clock.now() + 20 * MINUTE_MS; clock.now() < deadline; await clock.advance(1_000))
      if (isReached(cluster())) return cluster()
    throw new Error(`not within 20 virtual minutes: ${isReached}\n${JSON.stringify(cluster().status)}`)
  }

  return {
    ...{ cluster, machines, patchCluster, runUntil },
    /** The virtual time of each cordon. */
    cordons,
    nodes: () => api.all(NODES),
    event: (reason: string) => api.all(EVENTS).find((one) => one.reason === reason),
    want: (settings: NodeSettings) => patchCluster({ nodeGroups: [{ name: 'workers', type: 'worker', settings }] }),
    /** `zone:image` of every machine, sorted. */
    images: () =>
      machines()
        .map(({ zone, settings }) => `${zone}:${settings.image}`)
        .sort(),
    freeze(name: string, clusterName: string): void {
      const metadata = { name, namespace, labels: { [Label.trigger]: 'freeze' } }
      api.create(CONFIG_MAPS, { metadata, data: { clusterName } })
    },
    removeTrigger: (name: string) => api.delete(CONFIG_MAPS, { name, namespace }),
    /** A jump ends all watches, so a step follows in which they reopen. */
    async runTo(instant: number): Promise<void> {
      while (clock.now() < instant) {
        await clock.advance(Math.min(STEP_MS, instant - clock.now()))
        await clock.skip(Math.max(0, Math.min(jumpMs(api, clock.now()), instant - STEP_MS - clock.now())))
      }
    },
    /** Puts the cluster in a fleet with a new one, `staging`, which is on target. */
    async addToFleet(policy: RotationPolicy): Promise<void> {
      await startCluster({ ...world, api: staging })
      const metadata = { name: 'staging', namespace, labels: { [Label.fleet]: 'shop' } }
      api.create(CONFIG_MAPS, { metadata, data: staging.get(CONFIG_MAPS, MACHINES).data })
      const { spec } = patched({ spec: { policy, provider: { simulated: { configMap: metadata.name } } } })
      api.create(MANAGED_CLUSTERS, { metadata, spec })
      api.patch(MANAGED_CLUSTERS, CLUSTER, { metadata: { labels: metadata.labels } })
    },
    /** The operator dies right after it claims a batch, and another starts `outageMs` later. */
    async crashAfterNextClaim(outageMs: number): Promise<void> {
      api.listeners.push(({ object }) => object.status?.operation?.batch && kill())
      await runUntil(({ status }) => status?.operation?.batch !== undefined)
      await clock.skip(outageMs)
      startOperator(world)
    },
  }
}
