/** Defines the read-only queries about a managed cluster, which the HTTP API calls and the controllers implement. */

import type { ManagedCluster, NodeSettings, NodeType } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { REPLACE_FIELDS } from '../../../api/v1alpha1/replace-fields.ts'
import type { Finding } from '../../drain/preview.ts'
import type { Judgement } from '../../placement/model.ts'
import type { Note } from '../../plan.ts'
import type { Cordon } from '../model.ts'
import type { MachineState } from '../provider-facts.ts'

export interface ClusterInsight {
  /** Returns what a rollout would do now. A refusal or an unreachable cluster is reported in `refused`, not thrown. */
  plan(cluster: ManagedCluster, request: RolloutRequest): Promise<RolloutPlan>
  /**
   * Returns every problem with the settings, and the groups as they would be stored. The cluster's state and its lock are not checked. In
   * a cluster that predates per-group settings, the groups first get the settings of the cluster and its machines, so that changing one
   * group does not change another.
   */
  validateSettings(cluster: ManagedCluster, asked: SettingsCheck): Promise<ValidatedSettings>
  /** Checks whether the rotation could start once any running rotation has been superseded. */
  checkRotation(cluster: ManagedCluster, request: RotateRequest): Promise<RotationCheck>
  /** Lists every node and machine of the groups, in the order of the groups and then by name. Data that cannot be read is left out. */
  nodes(cluster: ManagedCluster, options?: { readonly fresh: boolean }): Promise<readonly NodeRow[]>
}

/**
 * Changes to node settings, by group name or node type. A group's name takes precedence over its type. `null` removes a
 * setting, and an absent setting is kept.
 */
export type SettingsChanges = Readonly<Record<string, { readonly [K in keyof NodeSettings]?: NodeSettings[K] | null }>>

export interface RolloutRequest
  extends Pick<
      NodeOperationSpec,
      'strategy' | 'version' | 'orderBy' | 'selector' | 'restart' | keyof typeof REPLACE_FIELDS
    >,
    Pick<
      NodeOperationSpec,
      'overrides' | 'allowApiDowntime' | 'allowRemovedApis' | 'allowNewTarget' | 'group' | 'size' | 'nodes'
    > {
  /** The type of operation. The default is `Rollout`. */
  readonly type?: 'Rollout' | 'Upgrade' | 'Scale'
  readonly settings?: SettingsChanges
  /** The names or types of the node groups to change. The default is all groups. */
  readonly groups?: readonly string[]
  /** How many nodes may be unavailable at once. It overrides each group's own `maxUnavailable`. */
  readonly maxUnavailable?: number | string
  /** Whether the cluster's only schedulable worker may be taken down. The default is false. */
  readonly allowLastWorker?: boolean
}

export interface RotateRequest
  extends Pick<
    RolloutRequest,
    'maxUnavailable' | 'allowLastWorker' | 'orderBy' | 'selector' | 'overrides' | keyof typeof REPLACE_FIELDS
  > {
  readonly image?: string
  /** The names or types of the node groups that get the image. The default is the groups that have a selected node. */
  readonly groups?: readonly string[]
}

export interface RotationCheck {
  /** The groups that get the image. */
  readonly groups: readonly string[]
  readonly refusal?: Refusal | undefined
}

export interface SettingsCheck {
  readonly settings: SettingsChanges
  /** Whether existing nodes are updated to the settings too, which makes the validation stricter. */
  readonly rollout: boolean
}

export interface ValidatedSettings {
  readonly nodeGroups: ManagedCluster['spec']['nodeGroups']
  /** Why the settings cannot be stored. Empty if they can. */
  readonly refusals: readonly Refusal[]
}

export interface Refusal {
  /** A stable code for the refusal, which is one of `NodeReason`. */
  readonly reason: string
  readonly message: string
  readonly group?: string
  /** The settings that caused the refusal. */
  readonly fields?: readonly (keyof NodeSettings)[]
  /** Whether the refusal is only because the provider did not answer, so that the same request may succeed later. */
  readonly temporary?: boolean
}

export interface NodeRow {
  /** The name of the Node, or of the machine if it has no Node. */
  readonly name: string
  readonly group: string
  readonly type: NodeType
  readonly zone?: string
  /** The machine's state. It is absent if the provider does not list the machine or did not answer. */
  readonly machine?: MachineState
  readonly machineId?: string
  /** Whether the Node is Ready. It is absent if the machine has no Node or the cluster did not answer. */
  readonly ready?: boolean
  readonly cordon?: Cordon
  /** Whether the Node has the boot ID annotation that an operation sets before it cordons a node. */
  readonly marked?: boolean
  /** The ways in which the node differs from the settings of its group. */
  readonly outOfDate: readonly string[]
  /** Set while the provider does not answer. `outOfDate` is then judged by the machine as it was at `knownAt`, if that is set. */
  readonly unread?: { readonly cause: string; readonly knownAt?: string }
  /** Whether the node has the settings of its group, but not yet the version of an unfinished upgrade. */
  readonly lacksOnlyVersion?: boolean
  /** How the node signals that it needs a restart. It is absent if the node does not. */
  readonly restartRequired?: string
}

export interface PlannedNode {
  readonly name: string
  /** The reasons why the operation changes this node. */
  readonly reasons: readonly string[]
  /** Whether an earlier operation left this node stopped or unfinished, so that this one takes it first. */
  readonly leftover?: boolean
  /** The problems that the node's drain would run into. */
  readonly findings: readonly Omit<Finding, 'node'>[]
  /** Where the node's evicted pods would be scheduled. */
  readonly pods?: (Judgement & { readonly pod: string })[]
}

export interface PlannedBatch {
  readonly group: string
  readonly nodes: readonly PlannedNode[]
  /** What the operation would wait for before this batch, as one sentence each. */
  readonly waitsFor: readonly string[]
  readonly estimateMs: number
}

export interface PlannedGroup {
  readonly name: string
  readonly type: NodeType
  readonly nodes: number
  readonly outOfDate: number
  /** Why the group is skipped although it is out of date. */
  readonly skipped?: string
}

/** A node that is out of date or stopped, but that the operation skips. */
interface LeftOutNode {
  readonly node: string
  readonly group: string
  readonly reason: string
  readonly message: string
}

export interface RolloutPlan {
  readonly cluster: string
  readonly state: ClusterState
  /** Why the rollout would not start now. `batches` then shows what it would otherwise do, as far as that is known. */
  readonly refused?: { readonly reason: string; readonly message: string }
  readonly groups: readonly PlannedGroup[]
  /** The batches in the order in which they would run. */
  readonly batches: readonly PlannedBatch[]
  readonly gaps?: readonly ForeseenGap[]
  /** Where each workload's pods would move. It is set only for `kobe node retire`. */
  readonly moves?: readonly PlannedMove[]
  readonly leftOut: readonly LeftOutNode[]
  /** The duration after which a drain deletes pods despite their budgets. Absent if no drain is forced. */
  readonly forcesDrainAfter?: string
  /** The number of nodes in all batches. */
  readonly totalNodes: number
  readonly estimateMs: number
  /** A readable description of what the estimate is based on. */
  readonly estimateBasis: string
  /** How the request changes the stored settings of the groups. It does that even if no node has to change. */
  readonly settingsChanges?: string[]
  /** Whether the duration is unknown, so that the estimates are only the timeouts. */
  readonly estimateUnknown?: boolean
  readonly notes: readonly Note[]
}

/** Where the scheduler is expected to put the moved pods of a workload. */
export interface PlannedMove {
  /** The workload's `Kind namespace/name`. */
  readonly workload: string
  readonly pods: number
  readonly to: readonly string[]
  /** The number of pods for which no node could be predicted. */
  readonly unplaced: number
  /** How many of those go to nodes that an autoscaler adds for Kobe's placeholders. */
  readonly needRoom?: number
}

export interface ForeseenGap {
  /** The `Kind namespace/name` of the workload that is expected to have an outage. */
  readonly workload: string
  /** What the workload will be without during the outage: all of its Ready pods, or its majority. */
  readonly loses: 'EveryPod' | 'Majority'
  readonly cause: string
  /** The change that would avoid the outage. */
  readonly fix: string
}
