/** Stores the current template, and deletes those that are no longer kept. */

import { MAX_REVISIONS } from '../../../api/v1alpha1/pool-revisions.ts'
import { sameStatus } from '../../status-equality.ts'
import type { PoolAction } from '../action.ts'
import { hasFallback } from '../addon-workloads.ts'
import type { PoolFacts, PoolRule } from '../facts.ts'
import { digestOf } from '../observed.ts'
import { currentRevision, findRevision, workingRevisions } from '../revisions/history.ts'

/** A write that fails does not stop the pool, and is repeated after this time. */
export const STORE_RETRY_MS = 30_000

export const storeTemplatesRule: PoolRule = {
  name: 'store-templates',
  inBackoff: true,
  unseenWrites: true,
  apply(facts) {
    const { templates, specHash } = facts.observed
    const kept = keptDigests(facts)
    const digest = digestOf(specHash)
    const actions = templates.digests
      .filter((one) => !kept.has(one))
      .map((one): PoolAction => ({ kind: 'DeleteTemplate', digest: one }))
    if (digest !== undefined && kept.has(digest) && needsWrite(facts, digest))
      actions.unshift({ kind: 'StoreTemplate', digest })
    return { actions, wakeAt: actions.length > 0 ? [facts.now + STORE_RETRY_MS] : [] }
  },
}

function keptDigests({ observed: { pool, templates }, history, proof }: PoolFacts): ReadonlySet<string | undefined> {
  const limit = pool.spec.upgradePolicy?.keptTemplates ?? MAX_REVISIONS
  const kept = [
    ...(history.revisions ?? []).toReversed().slice(0, limit),
    limit > 0 || history.pin ? currentRevision(history) : undefined,
    limit > 0 || hasFallback(pool.spec) ? workingRevisions(history)[0] : undefined,
    findRevision(history, history.pause?.revision),
  ]
  // An earlier release's template that cannot be built has no revision, but may be the only copy of one that worked.
  return new Set([
    ...kept.map((revision) => revision?.template),
    proof.hasWorked ? undefined : templates.earlierRelease,
  ])
}

/** Gates and `holdUpgrade` are not part of the digest. A revision keeps those with which it first worked. */
function needsWrite({ observed: { pool, templates, pinned, specHash } }: PoolFacts, digest: string): boolean {
  if (pinned !== undefined) return false
  if (!templates.isIntact(digest)) return true
  if (specHash.state === 'known' && specHash.hash === pool.status?.workingSpecHash) return false
  const stored = templates.read({ template: digest })
  return (
    stored.state === 'usable' &&
    !(
      sameStatus(stored.spec.readinessGates, pool.spec.readinessGates) &&
      sameStatus(stored.spec.addons, pool.spec.addons)
    )
  )
}
