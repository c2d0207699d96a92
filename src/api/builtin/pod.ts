import type { LabelSelector, LabelSelectorRequirement } from '../label-selector.ts'
import { type KubeObject, kindsOf } from '../resource.ts'
import type { CoreCondition, OtherFields, Quantities } from './common.ts'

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

export interface Toleration {
  readonly key?: string
  readonly operator?: string
  readonly value?: string
  readonly effect?: string
  readonly tolerationSeconds?: number
}

/** What a pod, or a pod template, asks of a node's labels and taints. */
export interface NodeConstraints {
  readonly nodeSelector?: Readonly<Record<string, string>>
  readonly affinity?: Affinity
  readonly tolerations?: readonly Toleration[]
}

export interface ContainerPort {
  readonly name?: string
  readonly containerPort: number
  readonly hostPort?: number
  readonly hostIP?: string
  readonly protocol?: string
}

export interface Container extends OtherFields {
  readonly name: string
  readonly image?: string
  /** `Always` makes an init container a sidecar. */
  readonly restartPolicy?: string
  readonly resources?: { readonly requests?: Quantities; readonly limits?: Quantities }
  readonly ports?: readonly ContainerPort[]
}

export interface Volume extends OtherFields {
  readonly name: string
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly emptyDir?: object
  readonly ephemeral?: {
    readonly volumeClaimTemplate?: { readonly metadata?: PodTemplate['metadata']; readonly spec?: object }
  }
}

export interface PodSpec extends NodeConstraints, OtherFields {
  readonly nodeName?: string
  readonly schedulerName?: string
  readonly hostname?: string
  readonly subdomain?: string
  readonly restartPolicy?: string
  readonly hostNetwork?: boolean
  readonly terminationGracePeriodSeconds?: number
  readonly schedulingGates?: ReadonlyArray<{ readonly name: string }>
  readonly containers: readonly Container[]
  readonly initContainers?: readonly Container[]
  readonly ephemeralContainers?: readonly Container[]
  readonly priorityClassName?: string
  readonly priority?: number
  readonly preemptionPolicy?: string
  readonly resources?: Container['resources']
  readonly overhead?: Quantities
  readonly resourceClaims?: readonly object[]
  readonly topologySpreadConstraints?: readonly SpreadConstraint[]
  readonly volumes?: readonly Volume[]
}

export interface PodTemplate {
  readonly metadata?: {
    readonly labels?: Readonly<Record<string, string>>
    readonly annotations?: Readonly<Record<string, string>>
  }
  readonly spec: PodSpec
}

export interface ContainerState {
  readonly waiting?: { readonly reason?: string; readonly message?: string }
  readonly running?: { readonly startedAt?: string }
  readonly terminated?: {
    readonly exitCode: number
    readonly reason?: string
    readonly message?: string
    readonly startedAt?: string
    readonly finishedAt?: string
  }
}

export interface ContainerStatus {
  readonly name: string
  readonly ready: boolean
  readonly started?: boolean
  readonly restartCount: number
  readonly image?: string
  readonly imageID?: string
  readonly containerID?: string
  readonly state?: ContainerState
  readonly lastState?: ContainerState
}

export interface PodStatus {
  readonly phase?: string
  readonly reason?: string
  readonly message?: string
  readonly hostIP?: string
  readonly podIP?: string
  readonly podIPs?: ReadonlyArray<{ readonly ip: string }>
  readonly startTime?: string
  readonly observedGeneration?: number
  readonly conditions?: readonly CoreCondition[]
  readonly containerStatuses?: readonly ContainerStatus[]
  readonly initContainerStatuses?: readonly ContainerStatus[]
  readonly ephemeralContainerStatuses?: readonly ContainerStatus[]
}

export interface Pod extends KubeObject {
  spec: PodSpec
  status?: PodStatus
}

export type TrimmedContainer = Pick<Container, 'restartPolicy' | 'resources'> & {
  readonly ports?: readonly Partial<ContainerPort>[]
}

export type TrimmedPodSpec = Trimmed<PodSpec, 'containers' | 'initContainers', TrimmedContainer>

/** A pod from a cache that drops what drains and placement do not read, such as the names of containers. */
export interface TrimmedPod extends KubeObject {
  readonly spec?: TrimmedPodSpec
  readonly status?: Trimmed<PodStatus, 'containerStatuses' | 'initContainerStatuses', Partial<ContainerStatus>>
}

/** `T` with optional fields, where the given lists hold `Item`. */
type Trimmed<T, Lists, Item> = { readonly [K in keyof T]?: K extends Lists ? readonly Item[] : T[K] }

/** Init containers come first. */
export const containerStatusesOf = ({ status }: TrimmedPod): Partial<ContainerStatus>[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]

export const PODS = kindsOf('')<Pod>('Pod', 'pods')
