/** Relates NodeOperations to their ManagedCluster. */
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { keyOf } from '../../kube/object-key.ts'
import { BY_CLUSTER, type ControllerDeps } from '../deps.ts'

export function operationsOf(
  { caches }: Pick<ControllerDeps, 'caches'>,
  { namespace, name }: { readonly namespace?: string | undefined; readonly name: string },
): NodeOperation[] {
  return caches.operations.byIndex(BY_CLUSTER, name).filter(({ metadata }) => metadata.namespace === namespace)
}

/** Returns the work queue key of the operation's ManagedCluster. */
export const clusterKeys = ({ metadata, spec }: NodeOperation): string[] => [
  keyOf(metadata.namespace, spec.clusterRef.name),
]
