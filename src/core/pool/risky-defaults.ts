/** Defaults that stored pools depend on, but that a new pool should not get without a word. */

import type { ClusterPool, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'

export function riskyDefaults({ backend, addons, bootstraps, upgradePolicy }: PoolSpec): string[] {
  // The API server has filled in the default by now, so a k3s backend without settings is all that shows of it.
  const hasDefaultBackend = backend.type === 'k3s' && Object.keys(backend).length === 1
  const canBreak = addons.length + bootstraps.length > 0 || backend.type !== 'embedded'
  return [
    hasDefaultBackend &&
      'spec.backend is k3s, the default, whose members are privileged pods; most pools should use vkobe',
    canBreak &&
      upgradePolicy?.fallback === undefined &&
      'spec.upgradePolicy.fallback is not set, so a broken template stops new jobs; set it to LastWorking, or to None to accept that',
  ].filter((warning) => warning !== false)
}

/** For a new pool. A mistake in a file of `--pool-file` ends its command instead. */
export function riskyDefaultNotes({ metadata, spec }: ClusterPool): Note[] {
  if (metadata.annotations?.[Annotation.selfContained] === 'true') return []
  return riskyDefaults(spec).map((message) => ({ reason: Reason.RiskyDefault, message, level: 'Warning' }))
}
