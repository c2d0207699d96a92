/** The pods of a simulated cluster: where they can really run, and the objects from which the planners must infer that. */

import type { TrimmedPod } from '../../../src/api/builtin/pod.ts'
import { workloadOf } from '../../../src/core/nodes/limits/workload.ts'
import type { NodeGuards, NodesObserved } from '../../../src/core/nodes/model.ts'
import type { GuardChange } from '../../../src/core/nodes/state/action.ts'
import { localVolume, placementNode, placementPod, schedulingFacts } from '../../support/fixtures/placement.ts'

/** A node fits one `large` pod and no `huge` pod. An `unmodelled` pod has its own scheduler, which never places it. */
export type Need = 'pinned' | 'volume' | 'large' | 'huge' | 'unmodelled'

/** A controller with one pod. */
export interface App {
  readonly name: string
  /** The node that it is pinned to, or that has its volume. */
  readonly home: string
  readonly need?: Need | undefined
  readonly node?: string | undefined
  /** The operation that evicted it, while it has no node. */
  readonly evictedBy?: string | undefined
}

export interface Place {
  readonly name: string
  readonly ready: boolean
  readonly cordoned: boolean
  /** The node keeps a startup taint. */
  readonly tainted?: boolean
  /** The node has no room for a large pod. */
  readonly small?: boolean
}

export const START_UP_TAINT = { key: 'cni.example.com/not-ready', effect: 'NoSchedule' }

/** Reports whether the pod fits, as far as can be predicted before scheduling. */
export function seemsToFit({ name, home, need }: App, place: Place, apps: readonly App[]): boolean {
  if (!place.ready || place.cordoned || place.tainted || need === 'huge') return false
  if (need === 'pinned' || need === 'volume') return place.name === home
  return need !== 'large' || (!place.small && !apps.some((other) => other.name !== name && other.node === place.name))
}

/** What the scheduler may do next. */
export function* bindings(apps: readonly App[], places: readonly Place[]): Generator<[label: string, apps: App[]]> {
  for (const app of apps.filter(({ node, need }) => node === undefined && need !== 'unmodelled'))
    for (const { name } of places.filter((place) => seemsToFit(app, place, apps)))
      yield [
        `${app.name} is scheduled to ${name}`,
        apps.map((one) => (one === app ? { ...app, node: name, evictedBy: undefined } : one)),
      ]
}

export const evictFrom = (apps: readonly App[], node: string, evictedBy: string | undefined): App[] =>
  apps.map((app) => (app.node === node ? { ...app, node: undefined, evictedBy } : app))

const podOf = ({ name, home, need, node }: App): TrimmedPod =>
  placementPod(name, node, {
    ...(need === 'pinned' && { nodeSelector: { 'kubernetes.io/hostname': home } }),
    ...(need === 'volume' && { claim: name }),
    ...(need === 'large' && { cpu: '3' }),
    ...(need === 'huge' && { cpu: '8' }),
    ...(need === 'unmodelled' && { schedulerName: 'other' }),
  })

interface Cluster {
  readonly apps: readonly App[]
  readonly places: readonly Place[]
  /** Nodes with a bound volume that no pod uses. */
  readonly idleVolumesOn?: readonly string[]
}

/** Adds pods and volumes to an observation. A `workloads` check passes while every pod has a node. */
export function withApps(observed: NodesObserved, { apps, places, idleVolumesOn = [] }: Cluster): NodesObserved {
  const { spec } = observed.cluster
  const pods = apps.map(podOf)
  const nodes = places.map(({ name, ready, cordoned, tainted, small }) =>
    placementNode(name, {
      ready,
      unschedulable: cordoned,
      taints: tainted ? [START_UP_TAINT] : [],
      allocatable: { cpu: small ? '2' : '4' },
    }),
  )
  const volumes = [
    ...apps.filter(({ need }) => need === 'volume').map(({ name, home }) => localVolume(name, home, name)),
    ...idleVolumesOn.map((node) => localVolume('idle', node, 'idle')),
  ]
  const passes = Number(apps.every(({ node }) => node !== undefined))
  const checks = spec.healthChecks.filter(({ type }) => type === 'workloads')
  return {
    ...observed,
    members: observed.members.map((member) => ({
      ...member,
      workload: workloadOf(
        spec,
        pods.filter((pod) => pod.spec?.nodeName === member.name),
      ),
    })),
    health: [...observed.health, ...checks.map(({ name }) => ({ name, passes, message: 'a pod is Pending' }))],
    scheduling: schedulingFacts({ nodes, pods, volumes }),
  }
}

export const NO_GUARDS: NodeGuards = { loadBalancers: 'none', scaleDown: 'none' }

/** The guards of a node after a write that may set or remove some. */
export function guardsAfter(guards: NodeGuards, write: object): NodeGuards {
  const { add = [], remove = [], excludeFor } = write as GuardChange
  const changes = [...add.map((guard) => [guard, 'ours']), ...remove.map((guard) => [guard, 'none'])]
  return { ...guards, ...Object.fromEntries(changes), ...(excludeFor && { excludedFor: excludeFor }) }
}
