/**
 * Decides which revision a pool builds its members from. The first case that matches applies:
 * - The pool is paused: it uses the revision that the pause names. A newer template waits and is not tried.
 * - The pool is pinned: the pinned revision takes the place of the spec, and so is the current template.
 * - The pool falls back: it uses the last revision that worked, while one member tries the current template.
 * - Otherwise it uses the template in its spec.
 */

import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../../../api/v1alpha1/pool-revisions.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type {
  CurrentTemplate,
  PoolObserved,
  SpecHashState,
  StoredTemplate,
  StoredTemplates,
  Template,
} from '../observed.ts'
import type { TemplateProof } from '../proof.ts'
import { withTemplateFields } from '../template-fields.ts'
import type { History } from './history.ts'
import { currentRevision, findRevision, isSameBuild, workingRevisions } from './history.ts'
import { pinHolds } from './pin.ts'

export function withTemplate(pool: ClusterPool, template: Template['spec']): ClusterPool {
  return { ...pool, spec: withTemplateFields(pool.spec, template) }
}

/**
 * Returns the pool's current template: the pinned revision while a pin is in force, or else the spec. `applied` is the
 * hash of the spec.
 */
export function currentTemplate(
  pool: ClusterPool,
  applied: SpecHashState,
  templates: StoredTemplates,
): CurrentTemplate {
  const { pin, restart } = pool.status ?? {}
  const revision = currentRevision(pool.status)
  if (pin === undefined || revision === undefined || !pinHolds(pin, applied)) return { pool, specHash: applied }
  const pinned = templates.read(omitUndefined({ template: revision.template, gates: revision.gates, restart }))
  if (pinned.state === 'usable')
    return { pool: withTemplate(pool, pinned.spec), specHash: { ...pinned, state: 'known' }, pinned, applied }
  const message = `the pinned revision ${revision.number} cannot be built: ${pinned.message}; run \`kobe pool undo ${pool.metadata.name}\` with --to or --clear`
  return { pool, specHash: { state: 'unreadable', reason: Reason.BootstrapUnreadable, message }, pinned, applied }
}

/** An earlier revision from which the pool should build members in place of its current template, because of a pause or a fallback. */
export interface Substitute {
  readonly why: 'pause' | 'fallback'
  readonly revision: Revision
  readonly template: StoredTemplate
}

export function substituteOf(observed: PoolObserved, history: History, proof: TemplateProof): Substitute | undefined {
  const { specHash, templates } = observed
  const fallsBack = proof.fallsBack === true && history.pin === undefined
  const paused = findRevision(history, history.pause?.revision)
  const revision = paused ?? (fallsBack ? workingRevisions(history)[0] : undefined)
  if (revision === undefined) return undefined
  const current = specHash.state === 'known' ? currentRevision(history) : undefined
  if (current !== undefined && isSameBuild(current, revision)) return undefined
  const template = templates.read(revision)
  if (template.state === 'usable' && template.hash === current?.specHash && template.gates === current.gates)
    return undefined
  return { why: paused ? 'pause' : 'fallback', revision, template }
}
