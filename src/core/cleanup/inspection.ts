/**
 * Defines an inspection: a live lookup of every resource that belongs to a member. An inspection first yields the
 * manifest (the list of these resources). After the teardown, another inspection proves that they are gone.
 */

import { MAX_MANIFEST_ENTRIES, type ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import { errorMessage } from '../../base/error-message.ts'

export interface SubjectState {
  /** The role of the resource, such as `serverStatefulSet` or `process`. */
  readonly subject: string
  /** The resource's manifest entry. It is absent if a search for resources found nothing or failed. */
  readonly entry?: ManifestEntry | undefined
  /**
   * The result of the lookup. `retained` means that the resource exists and is configured to outlive the member.
   * `unknown` means that the lookup failed.
   */
  readonly state: 'absent' | 'present' | 'retained' | 'unknown'
  /** A description of what the lookup found, such as `still terminating`. */
  readonly how: string
}

/**
 * The states of the manifest's entries and of the member's unrecorded objects. A search that failed or found nothing
 * may add a state too.
 */
export type Inspection = readonly SubjectState[]

export const isRecorded = (manifest: readonly ManifestEntry[], uid: string): boolean =>
  manifest.some((entry) => entry.uid === uid)

/**
 * Returns the manifest with the objects that the inspection discovered added, up to `MAX_MANIFEST_ENTRIES`. An object
 * that does not fit still keeps the cleanup from being verified for as long as it exists.
 */
export function extendManifest(manifest: readonly ManifestEntry[], inspection: Inspection): ManifestEntry[] {
  const discovered = inspection.flatMap(({ entry }) => entry ?? []).filter(({ uid }) => !isRecorded(manifest, uid))
  return [...manifest, ...discovered].slice(0, MAX_MANIFEST_ENTRIES)
}

export const describeSubject = ({ subject, entry, how }: SubjectState): string =>
  `${entry === undefined ? subject : `${entry.kind} ${entry.name}`}: ${how}`

export const lookupFailed = (subject: string, error: unknown, entry?: ManifestEntry): SubjectState => ({
  subject,
  entry,
  state: 'unknown',
  how: errorMessage(error),
})
