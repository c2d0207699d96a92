/** Builds the API errors for changes that a cluster cannot accept, because of its state or because the settings are invalid. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { busyMessage, describeHolder } from '../../core/nodes/cluster/claim-cluster.ts'
import type { Refusal, SettingsCheck } from '../../core/nodes/state/cluster-insight.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { refuseStoring } from '../../core/nodes/targets/store-settings.ts'
import { ApiError } from '../errors.ts'
import type { ClusterServices } from './cluster-services.ts'

type Operations = Pick<ClusterServices, 'operations'>

/** Checks that no operation has locked the cluster. @throws ApiError `cluster_busy`, which names the operation that has. */
export function requireFree({ operations }: Operations, cluster: ManagedCluster): void {
  const lock = lockOf(cluster)
  if (lock === undefined) return
  const { cancel, stopWaiting } = operations.peek(lock.name)?.spec ?? {}
  const advice = stopWaiting
    ? 'it is cancelled, and no longer waits for nodes to come back or join, so wait for it to end'
    : `it is cancelled, and ends after its nodes in progress; if one does not come back or join, end that wait with a second \`kobe node cancel ${cluster.metadata.name}\``
  const detail = cancel
    ? `${describeHolder(lock)}: ${advice}`
    : busyMessage(cluster, lock, ': wait for it to finish, or cancel it')
  throw new ApiError('cluster_busy', { detail, field: 'cluster' })
}

/** Checks that the cluster's state allows storing settings. @throws ApiError `cluster_busy`, `cluster_state_refused` */
export function requireStorable(services: Operations, cluster: ManagedCluster): void {
  requireFree(services, cluster)
  const refusal = refuseStoring(cluster)
  if (refusal !== undefined) throw new ApiError('cluster_state_refused', { detail: refusal.message, field: 'name' })
}

/** Validates the settings and returns the groups to store. @throws ApiError `settings_refused`, `cluster_unreachable` */
export async function acceptedGroups(
  { deps }: Pick<ClusterServices, 'deps'>,
  cluster: ManagedCluster,
  asked: SettingsCheck,
): Promise<ManagedCluster['spec']['nodeGroups']> {
  const { nodeGroups, refusals } = await deps.insight.validateSettings(cluster, asked)
  if (refusals.length > 0) throw settingsRefused(refusals)
  return nodeGroups
}

/**
 * Returns the error for refused settings. If any refusal is temporary, the error is `cluster_unreachable`, because the
 * same request may succeed later.
 */
function settingsRefused(refusals: readonly Refusal[]): ApiError {
  const passing = refusals.find(({ temporary }) => temporary === true)
  if (passing !== undefined)
    return new ApiError('cluster_unreachable', { detail: passing.message, retryAfterSeconds: 5 })
  return new SettingsRefusedError(refusals)
}

export class SettingsRefusedError extends ApiError {
  readonly refusals: readonly Refusal[]

  constructor(refusals: readonly Refusal[]) {
    const [group, ...others] = new Set(refusals.map((refusal) => refusal.group))
    super('settings_refused', {
      detail: refusals.map(({ message }) => message).join('; '),
      field: group !== undefined && others.length === 0 ? `settings.${group}` : 'settings',
    })
    this.refusals = refusals
  }
}
