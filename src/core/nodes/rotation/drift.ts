/**
 * Finds how a cluster's nodes differ from the desired version, settings, age and group size, and which operation
 * removes each difference.
 */

import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { automaticProblem } from '../availability/records/damage.ts'
import { pickBatch, workOf } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import { refusal, settingsRefusal } from '../cluster/claim-cluster.ts'
import { dryRun } from '../preview/dry-run.ts'
import { spent } from '../run/plan-next.ts'
import { lockOf } from '../state/held-cluster.ts'
import { isUnclear, settledLedger } from '../state/ledger.ts'
import { outOfDate, type ReplacementTarget, replacementReasons } from '../state/out-of-date.ts'
import { named, type Problem } from '../state/problem.ts'
import { replacementTarget, wantedOf } from '../state/run-facts.ts'
import { isBehind } from '../state/version.ts'
import type { OperationOptions } from '../targets/rotate-request.ts'
import type { RotationObserved } from './model.ts'
import { dueRestarts, restartOptions } from './requested-restarts.ts'

export interface Drift {
  readonly cause: 'version' | 'image' | 'age' | 'settings' | 'size' | 'restart'
  /** The affected nodes, or the affected groups if the size has drifted. */
  readonly members: readonly { readonly name: string }[]
  readonly remedy: OperationOptions
}

/**
 * Returns the differences, in the order in which they should be fixed. A replacement also applies the settings, so it
 * goes before a restart.
 */
export function findDrift(observed: RotationObserved, now: number): Drift[] {
  const { cluster, members, capabilities } = observed
  const { version, maxNodeAge = '' } = cluster.spec.policy
  const maxAgeMs = parseDuration(maxNodeAge)
  const createdBefore = maxAgeMs === undefined ? undefined : formatTimestamp(now - maxAgeMs)
  const behind = members.filter((member) => version !== undefined && isBehind(member, version))
  const replace = omitUndefined<OperationOptions>({ type: 'Rollout', strategy: 'Replace', createdBefore })
  const upgrade = omitUndefined<OperationOptions>({
    ...(capabilities.upgrade ? { type: 'Upgrade' } : replace),
    version,
  })
  const facts = dryRun(observed, replace, now)
  const outdated = (part: (target: ReplacementTarget) => ReplacementTarget) =>
    members.filter((member) => replacementReasons(member, part(replacementTarget(facts, member))).length > 0)
  const due = dueRestarts(observed, now)
  const drifts: Drift[] = [
    { cause: 'version', members: behind, remedy: upgrade },
    {
      cause: 'image',
      members: outdated(({ settings: { image } }) => ({ settings: omitUndefined({ image }) })),
      remedy: replace,
    },
    { cause: 'age', members: outdated((target) => ({ ...target, settings: {} })), remedy: replace },
    { cause: 'size', members: unbalancedGroups(observed), remedy: replace },
    {
      cause: 'settings',
      members: members.filter((member) => outOfDate(member.machine, wantedOf(facts, member)).length > 0),
      remedy: capabilities.restart ? { type: 'Rollout', strategy: 'Restart' } : replace,
    },
    { cause: 'restart', members: due, remedy: restartOptions(cluster, due, now) },
  ]
  return drifts.filter((drift) => drift.members.length > 0)
}

/**
 * Returns the groups in which an interrupted rotation has left a machine too many or too few. That can happen even if
 * all their nodes are up to date.
 */
function unbalancedGroups(observed: RotationObserved): { name: string }[] {
  if (lockOf(observed.cluster) !== undefined) return []
  const { replacements = [], surges = [] } = settledLedger(observed)
  // An extra machine that may be an autoscaler's does not count. A rotation would leave it alone, and would therefore
  // be started over and over.
  const own = surges.filter((surge) => !isUnclear(surge))
  return [...new Set([...replacements, ...own].map(({ group }) => group))].map((name) => ({ name: `group ${name}` }))
}

export const describeDrift = (drifts: readonly Drift[]): string =>
  drifts
    .map(
      ({ cause, members }) => `${cause === 'restart' ? 'restart requested by' : `${cause} drift on`} ${named(members)}`,
    )
    .join('; ')

/**
 * Returns the reason why the operation that fixes this drift would be refused, would leave out all its nodes, or would
 * wait for the cluster's health. Automatic mode does not start the operation in that case.
 */
export function obstacle(observed: RotationObserved, { cause, remedy }: Drift, now: number): Problem | undefined {
  const facts = dryRun(observed, remedy, now)
  const refused = refusal(facts.observed) ?? settingsRefusal(facts.observed)
  // A drift of size skips the health checks, because the cluster may be unhealthy just because a machine is missing.
  if (refused !== undefined || cause === 'size') return refused
  const work = workOf(facts)
  const pick = pickBatch(facts, work)
  if (pick !== undefined)
    return automaticProblem(facts, pick.members) ?? [...preflight(facts, pick.members), ...spent(pick)][0]
  const [first] = work.leftOut
  return first && { reason: first.reason, message: `${first.name} is left out: ${first.message}` }
}
