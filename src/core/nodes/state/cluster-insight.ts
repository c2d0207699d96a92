/** Read-only queries about a managed cluster. The HTTP API calls them; the controllers implement them. */
import type { ManagedCluster, NodeSelector, NodeSettings, NodeType } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperationSpec, RestartRequest } from '../../../api/v1alpha1/node-operation.ts'
import type { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { REPLACE_FIELDS } from '../../../api/v1alpha1/replace-fields.ts'
import type { FindingKind } from '../../drain/preview.ts'
import type { Judgement } from '../../placement/model.ts'
import type { Note } from '../../plan.ts'
import type { Cordon } from '../model.ts'
import type { MachineState } from '../provider-facts.ts'

export interface ClusterInsight {
  /** What a rollout would do now. A refusal or an unreachable cluster is reported in `refused`, not thrown. */
  plan(cluster: ManagedCluster, request: RolloutRequest): Promise<RolloutPlan>
  /**
   * Returns every problem with the settings, and the groups as they would be stored. The cluster's state and its lock are not checked. In
   * a cluster that predates per-group settings, the groups first get the settings of the cluster and its machines, so that changing one
   * group does not change another.
   */
  validateSettings(cluster: ManagedCluster, asked: SettingsCheck): Promise<ValidatedSettings>
  /** Whether the rotation could start once a running one is superseded. */
  checkRotation(cluster: ManagedCluster, request: RotateRequest): Promise<RotationCheck>
  /** Every node and machine of the groups, in the order of the groups, then by name. What cannot be read is absent. */
  nodes(cluster: ManagedCluster, options?: { readonly fresh: boolean }): Promise<readonly NodeRow[]>
}

/** Changes by group name or node type; a group's name takes precedence. `null` removes a setting, an absent one is kept. */
export type SettingsChanges = Readonly<Record<string, { readonly [K in keyof NodeSettings]?: NodeSettings[K] | null }>>

export interface RolloutRequest
  extends Pick<NodeOperationSpec, 'strategy' | 'version' | keyof typeof REPLACE_FIELDS>,
    Pick<
      NodeOperationSpec,
      'overrides' | 'allowApiDowntime' | 'allowRemovedApis' | 'allowNewTarget' | 'group' | 'size' | 'nodes'
    > {
  /** Default `Rollout`. */
  readonly type?: 'Rollout' | 'Upgrade' | 'Scale'
  readonly settings?: SettingsChanges
  /** Names or types of the groups that are rolled. Default: all. */
  readonly groups?: readonly string[]
  /** Overrides the value of each group. */
  readonly maxUnavailable?: number | string
  /** Default false. */
  readonly allowLastWorker?: boolean
  readonly selector?: NodeSelector
  readonly restart?: RestartRequest
}

export interface RotateRequest
  extends Pick<
    RolloutRequest,
    'maxUnavailable' | 'allowLastWorker' | 'selector' | 'overrides' | keyof typeof REPLACE_FIELDS
  > {
  readonly image?: string
  /** Names or types of the groups that get the image. Default: those with a selected node. */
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
  /** Stable code, one of `NodeReason`. */
  readonly reason: string
  readonly message: string
  readonly group?: string
  /** The settings at fault. */
  readonly fields?: readonly (keyof NodeSettings)[]
  /** The provider did not answer; the same request may succeed later. */
  readonly temporary?: boolean
}

export interface NodeRow {
  /** Name of the Node; of the machine, for one without a Node. */
  readonly name: string
  readonly group: string
  readonly type: NodeType
  readonly zone?: string
  /** Absent if the provider does not list the machine or did not answer. */
  readonly machine?: MachineState
  readonly machineId?: string
  /** Absent if it has no Node or the cluster did not answer. */
  readonly ready?: boolean
  readonly cordon?: Cordon
  /** It carries the mark of a run. */
  readonly marked?: boolean
  /** How it differs from the settings of its group. */
  readonly outOfDate: readonly string[]
  /** It has the settings of its group, but not the version of an unfinished upgrade. */
  readonly lacksOnlyVersion?: boolean
  /** How it requests a restart; absent if it does not. */
  readonly restartRequired?: string
}

export interface PlannedFinding {
  readonly kind: FindingKind
  /** A drain would fail on it. */
  readonly blocks: boolean
  /** `namespace/name`. */
  readonly pods: readonly string[]
  readonly budgets: readonly string[]
  readonly message: string
}

export interface PlannedNode {
  readonly name: string
  /** Why it is rolled. */
  readonly reasons: readonly string[]
  /** What an earlier run left behind: stopped, or marked. */
  readonly leftover?: boolean
  /** The problems that its drain would run into. */
  readonly findings: readonly PlannedFinding[]
  /** Where its evicted pods would go. */
  readonly pods?: (Judgement & { readonly pod: string })[]
}

export interface PlannedBatch {
  readonly group: string
  readonly nodes: readonly PlannedNode[]
  /** One sentence for each thing that the run would wait for before this batch. */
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

/** A node that differs, or is stopped, and is not rolled. */
interface LeftOutNode {
  readonly node: string
  readonly group: string
  readonly reason: string
  readonly message: string
}

export interface RolloutPlan {
  readonly cluster: string
  readonly state: ClusterState
  /** Why a rollout would not start now; the batches are those it would have otherwise, as far as they are known. */
  readonly refused?: { readonly reason: string; readonly message: string }
  readonly groups: readonly PlannedGroup[]
  /** In the order in which they would go. */
  readonly batches: readonly PlannedBatch[]
  readonly gaps?: readonly ForeseenGap[]
  /** Only a retirement has them. */
  readonly moves?: readonly PlannedMove[]
  readonly leftOut: readonly LeftOutNode[]
  /** The duration after which a drain deletes pods despite their budgets. Absent if no drain is forced. */
  readonly forcesDrainAfter?: string
  /** Nodes in all batches. */
  readonly totalNodes: number
  readonly estimateMs: number
  /** A readable description of what the estimate is based on. */
  readonly estimateBasis: string
  /** Set if the estimates are only timeouts. */
  readonly estimateUnknown?: boolean
  readonly notes: readonly Note[]
}

/** Where the scheduler is expected to put the moved pods of a workload. */
export interface PlannedMove {
  /** `Kind namespace/name`. */
  readonly workload: string
  readonly pods: number
  readonly to: readonly string[]
  /** How many of the pods have no known place. */
  readonly unplaced: number
}

export interface ForeseenGap {
  /** `Kind namespace/name`. */
  readonly workload: string
  /** What it will be without. */
  readonly loses: 'EveryPod' | 'Majority'
  readonly cause: string
  /** The change that would avoid it. */
  readonly fix: string
}
