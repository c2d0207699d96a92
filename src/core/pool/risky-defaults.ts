/** Warns about risky default settings in a new pool. The defaults cannot be changed, because existing pools depend on them. */

import type { ClusterPool, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'

export function riskyDefaults({ backend }: PoolSpec): string[] {
  // The API server has already applied the default, so a k3s backend without any settings is taken to mean that the user chose no backend.
  const hasDefaultBackend = backend.type === 'k3s' && Object.keys(backend).length === 1
  return hasDefaultBackend
    ? ['spec.backend is k3s, the default, whose members are privileged pods; most pools should use vkobe']
    : []
}

/** Returns the warnings about risky defaults as notes for a new pool. A pool that was created from `--pool-file` gets none. */
export function riskyDefaultNotes({ metadata, spec }: ClusterPool): Note[] {
  if (metadata.annotations?.[Annotation.selfContained] === 'true') return []
  return riskyDefaults(spec).map((message) => ({ reason: Reason.RiskyDefault, message, level: 'Warning' }))
}
