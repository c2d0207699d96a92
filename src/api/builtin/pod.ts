import { type KubeObject, kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type NodeSelectorTerm = k8s.NodeSelectorTerm
export type PodAffinityTerm = k8s.PodAffinityTerm
export type Affinity = k8s.Affinity
export type SpreadConstraint = k8s.TopologySpreadConstraint
export type Toleration = k8s.Toleration
export type ContainerPort = k8s.ContainerPort
export type Container = k8s.Container
export type Volume = k8s.Volume
export type PodSpec = k8s.PodSpec
export type PodTemplate = k8s.PodTemplateSpec
export type ContainerState = k8s.ContainerState
export type ContainerStatus = k8s.ContainerStatus
export type PodStatus = k8s.PodStatus
export type Pod = k8s.Pod

/** The fields of a pod spec that restrict, by labels and taints, which nodes the pod can run on. */
export type NodeConstraints = Pick<PodSpec, 'nodeSelector' | 'affinity' | 'tolerations'>

export type TrimmedContainer = Pick<Container, 'image' | 'restartPolicy' | 'resources'> & {
  readonly volumeMounts?: readonly Pick<k8s.VolumeMount, 'name' | 'readOnly' | 'mountPath'>[]
  readonly name?: string
  readonly ports?: readonly Partial<ContainerPort>[]
}

export type TrimmedPodSpec = Trimmed<PodSpec, 'containers' | 'initContainers', TrimmedContainer> & {
  /** Since Kubernetes 1.37, these controllers may move a pod in their own way, if it is asked to leave with an EvictionRequest. */
  readonly evictionResponders?: readonly { readonly name: string }[]
}

/** A pod as a memory-saving cache stores it, without the fields that drains and placement never read, such as container commands. */
export interface TrimmedPod extends KubeObject {
  readonly spec?: TrimmedPodSpec
  readonly status?: Trimmed<PodStatus, 'containerStatuses' | 'initContainerStatuses', Partial<ContainerStatus>>
}

/** `T` with all fields optional, and with `Item` as the element type of the array fields that `Lists` names. */
type Trimmed<T, Lists, Item> = { readonly [K in keyof T]?: K extends Lists ? readonly Item[] : T[K] }

/** Returns the statuses of all of a pod's containers, with those of the init containers first. */
export const containerStatusesOf = ({ status }: Pick<TrimmedPod, 'status'>): Partial<ContainerStatus>[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]

export const isFinished = ({ status }: TrimmedPod): boolean =>
  status?.phase === 'Succeeded' || status?.phase === 'Failed'

export const PODS = kindsOf('')<Pod, 'Pod'>('Pod', 'pods')

export interface PriorityClass extends KubeObject {
  readonly value?: number
  readonly globalDefault?: boolean
  readonly preemptionPolicy?: string
}

export const PRIORITY_CLASSES = kindsOf('scheduling.k8s.io')<PriorityClass, 'PriorityClass'>(
  'PriorityClass',
  'priorityclasses',
  false,
)
export const RUNTIME_CLASSES = kindsOf('node.k8s.io')('RuntimeClass', 'runtimeclasses', false)
