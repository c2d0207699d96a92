/** A cluster that is scaled or upgraded, as an immutable value, and what the planners observe of it. */

import type { ManagedCluster } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationInput } from '../../../src/api/v1alpha1/node-operation.ts'
import type { HookJob } from '../../../src/core/nodes/hook-facts.ts'
import type { ClusterNode, DrainFacts, NodeFacts, NodesObserved } from '../../../src/core/nodes/model.ts'
import type { MachineFailure } from '../../../src/core/nodes/provider-facts.ts'
import { CAN_RESTART, observedNodes } from '../../support/fixtures/node-builders.ts'

export const OLD = 'v1.33.4'
export const NEW = 'v1.34.3'

export type Fault = 'crash' | 'cancel' | 'refuse' | 'block' | 'notReady' | 'uncordon' | 'outage' | 'hookFails'

export interface Config {
  readonly name: string
  readonly members: readonly string[]
  readonly operation: Partial<NodeOperationInput['spec']>
  /** Each happens at most once, at any moment. */
  readonly faults: readonly Fault[]
  readonly cordoned?: string
  readonly scalingGroup?: true
  /** The cluster has one hook for each moment. */
  readonly hooks?: true
}

export interface SimMember extends ClusterNode {
  /** `blocked`: a disruption budget keeps them there until the operation has ended. */
  readonly pods: 'none' | 'some' | 'blocked'
  /** What the provider is doing with it. The planners cannot see this. */
  readonly job?: 'cluster' | 'node' | undefined
}

export interface SimJob {
  readonly name: string
  readonly node: string
  /** When its hook runs, or `Pull`. */
  readonly when: string
  readonly batches: number
  readonly state: HookJob['state']
}

/** What a crash of the operator loses. */
export interface Memory {
  readonly draining: readonly string[]
  readonly failures: Readonly<Record<string, MachineFailure>>
  readonly clusterStepDone?: boolean
}

export const NO_MEMORY: Memory = { draining: [], failures: {} }

export interface World {
  readonly config: Config
  readonly now: number
  readonly cluster: ManagedCluster
  readonly operation: NodeOperation
  readonly members: readonly SimMember[]
  readonly groupSize: number
  readonly clusterVersion: string
  readonly jobs: readonly SimJob[]
  /** Nodes that were changed, or got a hook, and whose last hook has not ended since. */
  readonly touched: readonly string[]
  readonly memory: Memory
  readonly faults: readonly Fault[]
  readonly violations: readonly string[]
}

export const change = (world: World, name: string, edit: (member: SimMember) => SimMember): World => ({
  ...world,
  members: world.members
    .map((one) => (one.name === name ? edit(one) : one))
    .filter(({ node, machine }) => node ?? machine),
})

export const changeNode = (world: World, name: string, node: Partial<NodeFacts>): World =>
  change(world, name, (member) => ({ ...member, node: { ...member.node!, ...node } }))

export const remember = (world: World, memory: Partial<Memory>): World => ({
  ...world,
  memory: { ...world.memory, ...memory },
})

const DRAINS: Record<SimMember['pods'], DrainFacts['outcome']> = {
  none: 'Drained',
  some: 'InProgress',
  blocked: 'Failed',
}

export function observe({ config, cluster, operation, members, memory, groupSize, jobs }: World): NodesObserved {
  const { clusterStepDone = false, failures, draining } = memory
  const seen = members.map(({ pods, job: _hidden, ...member }): ClusterNode => {
    const { machine, name } = member
    const failure = failures[machine?.id ?? '']
    return {
      ...member,
      ...(machine && { machine: { ...machine, clusterStepDone, ...(failure && { failure }) } }),
      ...(draining.includes(name) && { drain: { outcome: DRAINS[pods], message: pods } }),
    }
  })
  const recent = jobs.filter(({ batches }) => batches >= (cluster.status?.operation?.batches ?? 0) - 1)
  return observedNodes(seen, {
    hookJobs: new Map(
      recent.map(({ name, node, state }) => [name, { state, node, message: state, metadata: { name, uid: name } }]),
    ),
    cluster,
    operation,
    capabilities: { ...CAN_RESTART, replace: true, upgrade: true, scalingGroups: config.scalingGroup === true },
    scalingGroups: config.scalingGroup && [{ name: 'worker', size: groupSize, settings: {} }],
    requestFailures: new Map(Object.entries(failures)),
    upgrade: { serverVersion: NEW, ungroupedNodes: [], removedApiUses: [] },
  })
}
