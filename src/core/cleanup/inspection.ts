/** An inspection is a live look at everything that a member consists of. It yields the manifest, and later the proof. */

import { MAX_MANIFEST_ENTRIES, type ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import { errorMessage } from '../../base/error-message.ts'

export interface SubjectState {
  /** The role of the resource, such as `serverStatefulSet` or `process`. */
  readonly subject: string
  /** Absent for a search that found nothing, or failed. */
  readonly entry?: ManifestEntry | undefined
  /** `retained`: present, and configured to outlive the member. `unknown`: the lookup failed. */
  readonly state: 'absent' | 'present' | 'retained' | 'unknown'
  /** What was observed. */
  readonly how: string
}

/** One state for each entry of the manifest, and one for each unrecorded object that belongs to the member. */
export type Inspection = readonly SubjectState[]

export const isRecorded = (manifest: readonly ManifestEntry[], uid: string): boolean =>
  manifest.some((entry) => entry.uid === uid)

/** The manifest plus what the inspection discovered. Objects beyond the limit still block the proof while they exist. */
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
