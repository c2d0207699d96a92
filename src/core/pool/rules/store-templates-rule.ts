/**
 * The store-templates rule saves the template from the pool's spec in a Secret, updates the revision history in the
 * stored templates, and deletes the templates that are no longer needed.
 */

import { templateSecretName } from '../../../api/v1alpha1/labels.ts'
import { MAX_REVISIONS } from '../../../api/v1alpha1/pool-revisions.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Note } from '../../plan.ts'
import { sameStatus } from '../../status-equality.ts'
import type { PoolAction } from '../action.ts'
import { hasFallback } from '../addon-workloads.ts'
import type { PoolFacts, PoolRule } from '../facts.ts'
import { digestOf } from '../observed.ts'
import type { StoredRecord } from '../revisions/history.ts'
import { currentRevision, findRevision, workingRevisions } from '../revisions/history.ts'
import { recordHistory } from '../revisions/record.ts'
import { recordFor } from '../revisions/restore.ts'

/** The delay before a failed write of a template is retried. Such a failure does not stop the pool. */
export const STORE_RETRY_MS = 30_000

export const storeTemplatesRule: PoolRule = {
  name: 'store-templates',
  inBackoff: true,
  unseenWrites: true,
  apply(facts) {
    const { templates, pool } = facts.observed
    const history = recordHistory(facts, undefined)
    const kept = keptDigests(facts)
    const foreign = templates.ownerless.filter(
      (digest) => !facts.history.revisions?.some(({ template }) => template === digest),
    )
    const digests = [...new Set([digestInSpec(facts) ?? [], templates.digests].flat())].filter(
      (one) => !foreign.includes(one),
    )
    const actions = digests.flatMap((digest): PoolAction[] => {
      if (kept.has(digest)) return writesFor(facts, digest, recordFor(history, digest))
      return templates.digests.includes(digest) ? [{ kind: 'DeleteTemplate', digest }] : []
    })
    const notes = foreign.map((digest) => notAdopted(pool.metadata.name, digest))
    return { actions, notes, wakeAt: actions.length > 0 ? [facts.now + STORE_RETRY_MS] : [] }
  },
}

const digestInSpec = ({ observed: { specHash, applied = specHash } }: PoolFacts): string | undefined =>
  digestOf(applied)

function writesFor(facts: PoolFacts, digest: string, record: StoredRecord): PoolAction[] {
  const { templates } = facts.observed
  if (digest === digestInSpec(facts) && needsWrite(facts, digest)) return [{ kind: 'StoreTemplate', digest, record }]
  const isUpToDate = sameStatus(templates.recordOf(digest), record) && !templates.ownerless.includes(digest)
  return isUpToDate || !templates.isIntact(digest) ? [] : [{ kind: 'StoreRecord', digest, record }]
}

const notAdopted = (pool: string, digest: string): Note => ({
  reason: Reason.TemplateNotAdopted,
  message: `Secret ${templateSecretName(pool, digest)} has no owner and is not in the pool's history, so it is not used; delete it, or restore the Secrets again before the pool`,
  level: 'Warning',
})

function keptDigests({ observed: { pool, templates }, history, proof }: PoolFacts): ReadonlySet<string | undefined> {
  const limit = pool.spec.upgradePolicy?.keptTemplates ?? MAX_REVISIONS
  const kept = [
    ...(history.revisions ?? []).toReversed().slice(0, limit),
    limit > 0 || history.pin ? currentRevision(history) : undefined,
    limit > 0 || hasFallback(pool.spec) ? workingRevisions(history)[0] : undefined,
    findRevision(history, history.pause?.revision),
  ]
  // A template from before the pool had revisions is kept until the current template has worked. It has no revision if
  // it cannot be built, but it may be the only copy of a working template.
  return new Set([
    ...kept.map((revision) => revision?.template),
    // The undone template is kept, because the edit that ends the pin is compared with it.
    limit > 0 ? history.pin?.template : undefined,
    proof.hasWorked ? undefined : templates.inherited,
  ])
}

/**
 * Reports whether the template in the spec must be stored again. An addon's `holdUpgrade` is not part of the digest, so
 * the stored copy follows edits of that field until the template has worked.
 */
function needsWrite({ observed: { pool, templates, pinned, specHash } }: PoolFacts, digest: string): boolean {
  if (!templates.isIntact(digest)) return true
  if (pinned !== undefined || (specHash.state === 'known' && specHash.hash === pool.status?.workingSpecHash))
    return false
  const stored = templates.read({ template: digest })
  return stored.state === 'usable' && !sameStatus(stored.spec.addons, pool.spec.addons)
}
