/** Determines for a verified cleanup whether a Kubernetes object is gone. An object with the same name but another UID does not count. */
import type { KubeObject } from '../../api/resource.ts'
import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { SubjectState } from './inspection.ts'

export const entryOf = ({
  apiVersion,
  kind = 'Unknown',
  metadata: { namespace, name, uid },
}: KubeObject): ManifestEntry => omitUndefined({ apiVersion, kind, namespace, name, uid })

/**
 * Reports whether the object in a manifest entry still exists. `current` is the object that the API server now has
 * under the entry's name.
 */
export function objectState(subject: string, entry: ManifestEntry, current: KubeObject | undefined): SubjectState {
  if (current === undefined) return { subject, entry, state: 'absent', how: 'the API server has no such object' }
  const { uid, deletionTimestamp, finalizers = [] } = current.metadata
  if (uid !== entry.uid) return { subject, entry, state: 'absent', how: `the name now belongs to UID ${uid}` }
  const terminating = finalizers.length > 0 ? `held by finalizer ${finalizers.join(', ')}` : 'still terminating'
  return { subject, entry, state: 'present', how: deletionTimestamp === undefined ? 'still exists' : terminating }
}
