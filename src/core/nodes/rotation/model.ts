/** Defines the input and the actions of `planRotation`. */
import type { ConfigMap } from '../../../api/builtin/core.ts'
import type { Draft } from '../../../api/resource.ts'
import type { ManagedCluster, NodeGroup } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import type { Note } from '../../plan.ts'
import type { FleetPeer, Freeze, ManagedClusterObserved } from '../model.ts'
import type { Capabilities } from '../provider-facts.ts'
import type { RotationCheck } from '../state/cluster-insight.ts'

export interface RotationObserved extends ManagedClusterObserved {
  readonly capabilities: Capabilities
  readonly freezes: readonly Freeze[]
  readonly earlierWaves: readonly FleetPeer[]
  /** The other clusters of this cluster's fleet. */
  readonly fleet: readonly ManagedCluster[]
  /** The rotate triggers (ConfigMaps that request a rotation) whose current data has not been acted on, newest first. */
  readonly triggers: readonly ConfigMap[]
  /**
   * The result of checking the newest trigger against the cluster. It is absent if no check was made, as for a trigger
   * with invalid data.
   */
  readonly triggerCheck?: RotationCheck | undefined
}

export type RotationAction =
  | { readonly kind: 'CreateOperation'; readonly operation: Draft<NodeOperation> }
  | { readonly kind: 'SupersedeOperation'; readonly operation: NodeOperation; readonly by: string }
  | { readonly kind: 'CancelOperation'; readonly operation: NodeOperation; readonly reason: string }
  | { readonly kind: 'StoreSettings'; readonly nodeGroups: NodeGroup[] }
  | { readonly kind: 'ConfirmSettings'; readonly operation: NodeOperation }
  | { readonly kind: 'RecordTrigger'; readonly trigger: ConfigMap; readonly status: string }

export interface RotationStep {
  /** The actions, which are executed in order. An error stops the remaining ones. */
  readonly actions: readonly RotationAction[]
  readonly notes: readonly Note[]
}
