/** Reads the revisions of a pool from before they recorded their readiness gates. */
import type { PoolStatus } from '../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../api/v1alpha1/pool-revisions.ts'
import type { StoredTemplates } from '../core/pool/observed.ts'
import { firstRevisions } from './format-6-working-template.ts'

/**
 * Returns a pool's revisions in today's form. A revision that has worked gets the gates that are stored with its
 * template, which are those with which it first worked.
 */
export function migratedRevisions(status: PoolStatus | undefined, templates: StoredTemplates, now: number): Revision[] {
  const revisions = status?.revisions ?? firstRevisions(templates, now)
  if (status?.currentGates !== undefined) return revisions
  return revisions.map((revision) => {
    const stored = revision.gates === undefined && revision.worked ? templates.read(revision) : undefined
    return stored?.state === 'usable' && stored.gates !== undefined ? { ...revision, gates: stored.gates } : revision
  })
}
