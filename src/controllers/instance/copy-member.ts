/** Calls a backend to save, restore and remove snapshots, and to fork a cluster. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { CopyState, DestroyState } from '../../backends/backend.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { InstanceAction } from '../../core/instance/action.ts'
import { memberOf, type ServedMember } from './member-target.ts'
import type { InstancePass } from './observe.ts'

export type CopyAction = Extract<InstanceAction, { kind: 'SaveSnapshot' | 'RestoreSnapshot' | 'ForkMember' }>

/**
 * Asks the backend to save, restore or fork a member, and returns the progress. An error is returned as state Copying
 * with its message, so the call is repeated until the copy times out.
 */
export async function copyMember(pass: InstancePass, member: ServedMember, action: CopyAction): Promise<CopyState> {
  const { type } = member.backend
  try {
    return (await call(pass, member, action)) ?? { state: 'Failed', message: `backend ${type} cannot make this copy` }
  } catch (error) {
    pass.deps.log.error({ instance: member.target.name, err: error }, 'the backend failed; retrying')
    return { state: 'Copying', message: `backend ${type} failed: ${errorMessage(error)}` }
  }
}

function call(
  { deps, observed }: InstancePass,
  { backend, target }: ServedMember,
  action: CopyAction,
): Promise<CopyState> | undefined {
  if (action.kind === 'ForkMember') {
    const source = memberOf(deps, action.source)
    return source?.backend === backend ? backend.fork?.(target, source.target) : undefined
  }
  if (action.kind === 'RestoreSnapshot')
    return target.restoreFrom && backend.snapshots?.restore(target, target.restoreFrom)
  const snapshot = snapshotOf(observed.instance)
  return snapshot && backend.snapshots?.save(target, snapshot, observed.evidence.gates?.secrets ?? [])
}

function snapshotOf({ metadata: { namespace = '', name, uid }, status }: ClusterInstance) {
  return status?.golden && { namespace, name, uid, settings: status.golden.settings }
}

/**
 * Destroys a member's cluster, and then the snapshot that was saved from it, if any. In this order, no save can still
 * be writing the snapshot.
 */
export async function destroyWithSnapshot(
  instance: ClusterInstance,
  { backend, target }: ServedMember,
): Promise<DestroyState> {
  const cluster = await backend.destroy(target)
  const snapshot = snapshotOf(instance)
  return (cluster.gone && snapshot && (await backend.snapshots?.remove(snapshot))) || cluster
}
