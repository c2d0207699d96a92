/** Input and actions of `planRotation`. */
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
  /** The other clusters of its fleet. */
  readonly fleet: readonly ManagedCluster[]
  /** Rotate triggers whose current data has not been acted on, newest first. */
  readonly triggers: readonly ConfigMap[]
  /** The check of the newest trigger, if its data is valid. */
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
  /** Executed in order; an error stops the rest. */
  readonly actions: readonly RotationAction[]
  readonly notes: readonly Note[]
}
