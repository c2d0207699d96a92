/** Waits for a newly created operation to lock its cluster, and then stores the requested settings so that the operation can proceed. */
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { SettingsChanges } from '../../core/nodes/state/cluster-insight.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { writeSettings } from '../clusters/store-settings.ts'
import { ApiError } from '../errors.ts'
import { holds, refusalOf, untilDecided, untilEnded } from './await-operation.ts'
import type { Stores } from './create-operation.ts'
import { cancelOperation, confirmSettings, endedAlready } from './operation-writes.ts'

/**
 * Returns the operation once it has started. An operation without settings is also returned if it is still pending
 * after `operationStartMs`.
 * @throws ApiError if the operation was refused, or was cancelled because its settings could not be stored.
 */
export async function beginOperation(
  services: Stores,
  created: NodeOperation,
  settings: SettingsChanges | undefined,
): Promise<NodeOperation> {
  const decided = await untilDecided(services, created, services.limits.operationStartMs)
  const refused = refusalOf(decided)
  if (refused !== undefined) throw refused
  if (settings === undefined || decided.spec.settingsStored) return decided
  if (hasEnded(decided)) throw endedAlready(decided)
  try {
    if (!holds(services, decided)) throw notStarted(services)
    await storeFor(services, decided, settings)
    return await confirmSettings(services, decided)
  } catch (error) {
    await giveUp(services, decided, reasonFor(error))
    throw error
  }
}

const notStarted = ({ limits }: Stores): ApiError =>
  new ApiError('operation_not_started', {
    detail: `The operation did not acquire the cluster within ${limits.operationStartMs / 1000} s and was cancelled: is an operator leading?`,
    retryAfterSeconds: 5,
  })

/** Writes the operation's settings to its cluster, but only while the operation has the cluster's lock and has not ended. */
async function storeFor(services: Stores, operation: NodeOperation, settings: SettingsChanges): Promise<void> {
  const { name, uid } = operation.metadata
  const cluster = services.clusters.peek(operation.spec.clusterRef.name)
  if (cluster === undefined) throw new ApiError('cluster_not_found', { field: 'cluster' })
  await writeSettings(services, cluster, { settings, rollout: true }, async (current) => {
    const lock = lockOf(current)
    if (lock?.uid !== uid || lock?.outcome !== undefined)
      throw endedAlready((await services.operations.read(name)) ?? operation)
  })
}

/**
 * Returns the cancel reason that is recorded for an error. Only an `ApiError` is quoted, because other errors may
 * contain internal details.
 */
const reasonFor = (error: unknown): string =>
  error instanceof ApiError
    ? [error.message, error.details.detail].filter(Boolean).join(': ')
    : 'the settings could not be stored'

/**
 * Cancels an operation whose settings were not stored, which restores the cluster's state before any node is touched.
 * If the cancellation fails, the operation times out by itself.
 */
async function giveUp(services: Stores, operation: NodeOperation, why: string): Promise<void> {
  const { deps, limits } = services
  try {
    const cancelled = await cancelOperation(services, operation, why)
    await untilEnded(services, cancelled, limits.operationStartMs)
  } catch (error) {
    if (error instanceof ApiError && (error.reason === 'operation_ended' || error.reason === 'operation_not_found'))
      return
    deps.log.warn(
      { NodeOperation: operation.metadata.name, err: error },
      'an operation whose settings were not stored could not be cancelled',
    )
  }
}
