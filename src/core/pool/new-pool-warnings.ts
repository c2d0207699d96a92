/** Finds the warnings that a pool gets once, when it is created. */

import { endedNotice } from '../../api/kubernetes-versions.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { upstreamVersionOf } from '../../api/v1alpha1/member-version.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'

/** The defaults cannot be changed, because existing pools depend on them. A pool from `--pool-file` gets no warning. */
function riskyDefaults({ metadata, spec: { backend } }: ClusterPool): Note[] {
  // The API server has already applied the default, so a k3s backend without any settings is taken to mean that the user chose no backend.
  const hasDefaultBackend = backend.type === 'k3s' && Object.keys(backend).length === 1
  if (!hasDefaultBackend || metadata.annotations?.[Annotation.selfContained] === 'true') return []
  const message = 'spec.backend is k3s, the default, whose members are privileged pods; most pools should use vkobe'
  return [{ reason: Reason.RiskyDefault, message, level: 'Warning' }]
}

function endedVersion({ spec }: ClusterPool): Note[] {
  const message = endedNotice(upstreamVersionOf(spec.backend, spec.cluster) ?? '')
  return message === undefined ? [] : [{ reason: Reason.VersionEnded, message, level: 'Warning' }]
}

export const newPoolWarnings = (pool: ClusterPool): Note[] => [...riskyDefaults(pool), ...endedVersion(pool)]
