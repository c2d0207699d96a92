/** The last step of a teardown: the ClusterInstance is deleted, then its finalizer removed. */
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { InstanceAction } from './action.ts'
import type { Cause } from './instance-status.ts'
import type { InstanceObserved } from './observed.ts'
import { note, type Step } from './step.ts'

const DESTROYED: Cause = { reason: Reason.Destroyed, message: 'the cluster is destroyed' }

export function removeObject({ instance }: InstanceObserved, cause = DESTROYED): Step {
  const { uid, resourceVersion, deletionTimestamp, finalizers } = instance.metadata
  const notes = [note(cause, cause.reason === Reason.Destroyed ? 'Info' : 'Warning')]
  if (deletionTimestamp === undefined) {
    const remove: InstanceAction = { kind: 'DeleteInstance', uid: uid, resourceVersion: resourceVersion ?? '' }
    return { actions: [remove], notes }
  }
  return finalizers?.includes(Finalizer.instanceCleanup) ? { actions: [{ kind: 'RemoveFinalizer' }] } : {}
}
