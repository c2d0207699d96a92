/** Declares the kinds of Cluster API, with only the fields that Kobe uses. Each type covers both v1beta1 and v1beta2. */
import type { CoreCondition, IntOrPercent, OtherFields } from './builtin/common.ts'
import { type KubeObject, kindsOf, type ResourceType } from './resource.ts'

export const CLUSTER_API_GROUP = 'cluster.x-k8s.io'
/** The API versions that Kobe supports, in order of preference. Cluster API serves v1beta2 since its release 1.11. */
const VERSIONS = ['v1beta2', 'v1beta1'] as const
export type ClusterApiVersion = (typeof VERSIONS)[number]

/** The label that Cluster API puts on every object that belongs to a Cluster. */
export const CLUSTER_NAME_LABEL = 'cluster.x-k8s.io/cluster-name'
const PAUSED_ANNOTATION = 'cluster.x-k8s.io/paused'

/** A reference to an object of a Cluster API provider. It has `apiGroup` in v1beta2, and `apiVersion` in v1beta1. */
export interface ProviderReference {
  apiGroup?: string
  apiVersion?: string
  kind: string
  name: string
}

interface Conditions {
  observedGeneration?: number
  phase?: string
  conditions?: CoreCondition[]
  /** The conditions in their v1beta2 form. Only an object that was read as v1beta1 has this field. */
  v1beta2?: { conditions?: CoreCondition[] }
}

interface Failure {
  failureReason?: string
  failureMessage?: string
}

interface Topology {
  /** The name of the ClusterClass in v1beta1. */
  class?: string
  classNamespace?: string
  /** The reference to the ClusterClass in v1beta2. */
  classRef?: { name: string; namespace?: string }
  version: string
  controlPlane?: { replicas?: number }
  workers?: { machineDeployments?: ({ class: string; name: string; replicas?: number } & OtherFields)[] }
  variables?: { name: string; value: unknown }[]
}

export interface CapiCluster extends KubeObject {
  spec: {
    paused?: boolean
    infrastructureRef?: ProviderReference
    controlPlaneRef?: ProviderReference
    controlPlaneEndpoint?: { host?: string; port?: number }
    clusterNetwork?: OtherFields
    topology?: Topology
  }
  status?: Conditions & Failure & { deprecated?: { v1beta1?: Failure } }
}

export interface ClusterClass extends KubeObject {
  spec: { workers?: { machineDeployments?: { class: string }[] } }
  status?: Conditions
}

interface MachineSpec {
  clusterName: string
  version?: string
  providerID?: string
  failureDomain?: string
  infrastructureRef: ProviderReference
  bootstrap: { configRef?: ProviderReference; dataSecretName?: string }
}

export interface CapiMachine extends KubeObject {
  spec: MachineSpec
  status?: Conditions &
    Failure & {
      deprecated?: { v1beta1?: Failure }
      nodeRef?: { name: string }
      addresses?: { type: string; address: string }[]
    }
}

interface MachineGroupSpec {
  clusterName: string
  replicas?: number
  selector?: { matchLabels?: Record<string, string> }
  template: { metadata?: { labels?: Record<string, string>; annotations?: Record<string, string> }; spec: MachineSpec }
}

interface RolloutStrategy {
  type?: string
  rollingUpdate?: { maxSurge?: IntOrPercent; maxUnavailable?: IntOrPercent }
}

export interface MachineSet extends KubeObject {
  spec: MachineGroupSpec
  status?: Conditions & { replicas?: number; observedGeneration?: number }
}

export interface MachineDeployment extends KubeObject {
  /** The rollout settings are under `rollout` in v1beta2, and under `rolloutAfter` and `strategy` in v1beta1. */
  spec: MachineGroupSpec & {
    paused?: boolean
    rollout?: { after?: string; strategy?: RolloutStrategy }
    rolloutAfter?: string
    strategy?: RolloutStrategy
  }
  status?: Conditions & { replicas?: number }
}

export interface ClusterApiKinds {
  readonly version: ClusterApiVersion
  readonly clusters: ResourceType<CapiCluster>
  readonly clusterClasses: ResourceType<ClusterClass>
  readonly machineDeployments: ResourceType<MachineDeployment>
  readonly machineSets: ResourceType<MachineSet>
  readonly machines: ResourceType<CapiMachine>
}

export function clusterApiKinds(version: ClusterApiVersion): ClusterApiKinds {
  const declare = kindsOf(CLUSTER_API_GROUP, version)
  return {
    version,
    clusters: declare('Cluster', 'clusters'),
    clusterClasses: declare('ClusterClass', 'clusterclasses'),
    machineDeployments: declare('MachineDeployment', 'machinedeployments'),
    machineSets: declare('MachineSet', 'machinesets'),
    machines: declare('Machine', 'machines'),
  }
}

/** Returns the kinds in the newest API version that both the server and Kobe support, or undefined if there is no such version. */
export function chooseClusterApiKinds(served: readonly string[]): ClusterApiKinds | undefined {
  const version = VERSIONS.find((known) => served.includes(known))
  return version && clusterApiKinds(version)
}

/** Returns an object's condition of the given type. If a v1beta1 object has the condition in both forms, the v1beta2 form wins. */
export function capiCondition({ status }: { status?: Conditions }, type: string): CoreCondition | undefined {
  return [...(status?.v1beta2?.conditions ?? []), ...(status?.conditions ?? [])].find((found) => found.type === type)
}

/** Reports whether an object is paused. Cluster API does not reconcile a paused object, and does not finish deleting it. */
export const isPaused = ({ metadata, spec }: KubeObject & { spec: { paused?: boolean } }): boolean =>
  spec.paused === true || metadata.annotations?.[PAUSED_ANNOTATION] !== undefined
