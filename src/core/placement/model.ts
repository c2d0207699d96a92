/** The objects that decide where a pod can run, with the fields that the filters read, and the verdicts. */
import type { LabelSelector, LabelSelectorRequirement } from '../../api/label-selector.ts'
import type { KubeObject } from '../../api/resource.ts'
import type { DisruptionBudget, DrainPod, DrainVolume, Toleration } from '../drain/model.ts'

export type Quantities = Readonly<Record<string, string>>

export interface Taint {
  readonly key: string
  readonly value?: string
  readonly effect: string
}

export interface NodeSelectorTerm {
  readonly matchExpressions?: readonly LabelSelectorRequirement[]
  readonly matchFields?: readonly LabelSelectorRequirement[]
}

export interface NodeSelectorTerms {
  readonly nodeSelectorTerms: readonly NodeSelectorTerm[]
}

export interface PodAffinityTerm {
  readonly labelSelector?: LabelSelector
  readonly topologyKey: string
  readonly namespaces?: readonly string[]
  readonly namespaceSelector?: LabelSelector
}

interface RequiredPart<T> {
  readonly requiredDuringSchedulingIgnoredDuringExecution?: T
}

export interface Affinity {
  readonly nodeAffinity?: RequiredPart<NodeSelectorTerms>
  readonly podAffinity?: RequiredPart<readonly PodAffinityTerm[]>
  readonly podAntiAffinity?: RequiredPart<readonly PodAffinityTerm[]>
}

export interface SpreadConstraint {
  readonly maxSkew: number
  readonly topologyKey: string
  readonly whenUnsatisfiable: string
  readonly labelSelector?: LabelSelector
  readonly matchLabelKeys?: readonly string[]
  readonly minDomains?: number
  readonly nodeAffinityPolicy?: string
  readonly nodeTaintsPolicy?: string
}

export interface ContainerPort {
  readonly hostPort?: number
  readonly hostIP?: string
  readonly protocol?: string
}

export interface PlacementContainer {
  /** `Always` makes an init container a sidecar. */
  readonly restartPolicy?: string
  readonly resources?: { readonly requests?: Quantities }
  readonly ports?: readonly ContainerPort[]
}

/** Disks that a pod can name without a claim, and that the scheduler checks for conflicts and limits. */
export const INLINE_DISKS = [
  'awsElasticBlockStore',
  'azureDisk',
  'cinder',
  'gcePersistentDisk',
  'iscsi',
  'rbd',
] as const

/** What a pod, or a pod template, asks of a node's labels and taints. */
export interface NodeConstraints {
  readonly nodeSelector?: Readonly<Record<string, string>>
  readonly affinity?: Affinity
  readonly tolerations?: readonly Toleration[]
}

type DrainSpec = NonNullable<DrainPod['spec']>

export interface PlacementSpec extends NodeConstraints, DrainSpec {
  readonly schedulerName?: string
  readonly priority?: number
  readonly preemptionPolicy?: string
  readonly containers?: readonly PlacementContainer[]
  readonly initContainers?: readonly PlacementContainer[]
  readonly resources?: { readonly requests?: Quantities }
  readonly overhead?: Quantities
  readonly resourceClaims?: readonly object[]
  readonly topologySpreadConstraints?: readonly SpreadConstraint[]
  readonly volumes?: readonly (DrainVolume & { readonly [disk in (typeof INLINE_DISKS)[number]]?: object })[]
}

interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
}

export interface PlacementPod extends DrainPod {
  readonly spec?: PlacementSpec
  readonly status?: {
    readonly phase?: string
    readonly conditions?: readonly Condition[]
    readonly containerStatuses?: readonly ContainerStatus[]
    readonly initContainerStatuses?: readonly ContainerStatus[]
  }
}

interface ContainerStatus {
  readonly state?: { readonly waiting?: { readonly reason?: string } }
}

export interface PlacementNode extends KubeObject {
  readonly spec?: { readonly unschedulable?: boolean; readonly providerID?: string; readonly taints?: readonly Taint[] }
  readonly status?: { readonly allocatable?: Quantities; readonly conditions?: readonly Condition[] }
  /** Only on a node that does not exist yet: the node whose daemons and volume limits it is expected to have. */
  readonly predecessor?: string
}

export interface PersistentVolume extends KubeObject {
  readonly spec?: {
    readonly claimRef?: { readonly namespace?: string; readonly name?: string; readonly uid?: string }
    readonly nodeAffinity?: { readonly required?: NodeSelectorTerms }
    readonly persistentVolumeReclaimPolicy?: string
    readonly local?: object
    readonly hostPath?: object
    readonly csi?: { readonly driver?: string }
  }
  readonly status?: { readonly phase?: string }
}

export interface CsiNode extends KubeObject {
  readonly spec?: {
    readonly drivers?: readonly { readonly name: string; readonly allocatable?: { readonly count?: number } }[] | null
  }
}

export interface DaemonSet extends KubeObject {
  readonly spec?: { readonly template?: { readonly spec?: NodeConstraints } }
}

export interface Unreadable {
  /** The plural, as in a role. */
  readonly resource: string
  /** The operator lacks the permission. Otherwise the next attempt may succeed. */
  readonly forbidden: boolean
  readonly message: string
}

/** A list that is undefined could not be read, or nothing depends on it. It never means that there are no such objects. */
export interface SchedulingFacts {
  readonly nodes: readonly PlacementNode[]
  readonly pods: readonly PlacementPod[]
  readonly budgets: readonly DisruptionBudget[]
  readonly daemonSets: readonly DaemonSet[]
  readonly volumes: readonly PersistentVolume[] | undefined
  readonly claims?: readonly KubeObject[] | undefined
  readonly csiNodes?: readonly CsiNode[] | undefined
  readonly namespaces?: readonly KubeObject[] | undefined
  readonly hasLoadBalancer?: boolean | undefined
  readonly unreadable: readonly Unreadable[]
}

export const VERDICTS = {
  Fits: 'Fits',
  /** It has a place only after the batch, for example on its own node after the restart. */
  Waits: 'Waits',
  DoesNotFit: 'DoesNotFit',
  /** It depends on something that the filters do not model. */
  Unknown: 'Unknown',
} as const
export type Verdict = keyof typeof VERDICTS

export interface Judgement {
  readonly verdict: Verdict
  /** A node that passes the filters. The scheduler may prefer another one. */
  readonly to?: string
  /** Absent if it fits. */
  readonly reason?: string
}

export interface PodPlacement extends Judgement {
  /** `namespace/name`. */
  readonly pod: string
  readonly controllerUid: string
  readonly from: string
}
