/** Waits for a new NodeOperation to lock its cluster or to end, and maps the reasons for which it can be refused to API errors. */
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded, reasonOf } from '../../core/nodes/state/operation.ts'
import { ApiError, type ApiErrorReason } from '../errors.ts'
import { waitForObject } from '../server/wait.ts'
import type { Stores } from './create-operation.ts'

/** Waits until the operation has locked its cluster, has ended or is deleted, for at most `ms`. Returns its latest known state. */
export async function untilDecided(services: Stores, operation: NodeOperation, ms: number): Promise<NodeOperation> {
  return await until(services, operation, { ms, done: (current) => hasEnded(current) || holds(services, current) })
}

/** Waits until the operation has ended or is deleted, for at most `ms`. Returns its latest known state. */
export async function untilEnded(services: Stores, operation: NodeOperation, ms: number): Promise<NodeOperation> {
  return await until(services, operation, { ms, done: hasEnded })
}

async function until(
  services: Stores,
  operation: NodeOperation,
  { ms, done }: { readonly ms: number; readonly done: (operation: NodeOperation) => boolean },
): Promise<NodeOperation> {
  const { operations, clusters, deps, closing } = services
  const { name } = operation.metadata
  const store = {
    peek: operations.peek,
    onChange(_name: string, listener: () => void) {
      const stops = [operations.onChange(name, listener), clusters.onChange(operation.spec.clusterRef.name, listener)]
      return () => {
        for (const stop of stops) stop()
      }
    },
  }
  await waitForObject({ store, clock: deps.clock }, name, { ms, signal: closing, done })
  return operations.peek(name) ?? operation
}

export function holds({ clusters }: Pick<Stores, 'clusters'>, { metadata, spec }: NodeOperation): boolean {
  const cluster = clusters.peek(spec.clusterRef.name)
  return cluster !== undefined && lockOf(cluster)?.uid === metadata.uid
}

/** Maps each reason for which the controller can refuse to start an operation to its API error. */
const REFUSALS: Readonly<Record<string, ApiErrorReason>> = {
  [NodeReason.ClusterBusy]: 'cluster_busy',
  [NodeReason.MaintenanceUnfinished]: 'maintenance_unfinished',
  [NodeReason.StateRefused]: 'cluster_state_refused',
  [NodeReason.Unsupported]: 'operation_unsupported',
  [NodeReason.SettingsRefused]: 'settings_refused',
  [NodeReason.SelectorRefused]: 'selector_refused',
  [NodeReason.ScaleRefused]: 'scale_refused',
  [NodeReason.VersionRefused]: 'upgrade_refused',
  [NodeReason.VersionSkew]: 'upgrade_refused',
  [NodeReason.UpgradeUnfinished]: 'upgrade_refused',
  [NodeReason.RemovedApis]: 'upgrade_refused',
  [NodeReason.ApiDowntime]: 'upgrade_refused',
}

const FIELDS: Partial<Record<ApiErrorReason, string>> = {
  settings_refused: 'settings',
  selector_refused: 'selector',
  scale_refused: 'size',
  upgrade_refused: 'version',
}

/** Returns the API error for an operation that the controller refused to start, or undefined for any other operation. */
export function refusalOf(operation: NodeOperation): ApiError | undefined {
  const { status } = operation
  const reason = REFUSALS[reasonOf(operation) ?? '']
  if (status?.phase !== OperationPhase.Failed || reason === undefined) return undefined
  return new ApiError(reason, {
    detail: `${operation.metadata.name}: ${status.message ?? ''}`,
    field: reason === 'scale_refused' && operation.spec.nodes ? 'nodes' : (FIELDS[reason] ?? 'cluster'),
  })
}

/** Returns the API error for a refusal reason that a check found before any operation was created, or undefined if the reason has none. */
export function refusalError(code: string, detail: string): ApiError | undefined {
  const reason = REFUSALS[code]
  return reason && new ApiError(reason, { detail })
}
