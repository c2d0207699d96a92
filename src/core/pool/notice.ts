/**
 * Chooses a pool's notice: the most important thing to tell a person about why the pool waits or fails, and what to do.
 * The notice becomes the `Notice` condition and an Event, and so reaches `kubectl get`, the CLI and waiting leases. The
 * first entry of `CAUSES` that applies is used.
 */

import { parseTimestamp } from '../../api/timestamp.ts'
import { ConditionType } from '../../api/v1alpha1/conditions.ts'
import { Annotation, Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { plural } from '../../base/plural.ts'
import type { Note } from '../plan.ts'
import { addonNotStarted, addonsStarting } from './addon-notice.ts'
import type { PartialPlan, PoolFacts } from './facts.ts'
import { failingFallback, withFallbackState } from './fallback-notice.ts'
import { ignoredSettings } from './ignored-settings.ts'
import { stalledByHost, unisolatedPool } from './isolation.ts'
import { limitingSetting } from './limiting-setting.ts'
import { isOfCurrentRevision, type Member } from './member.ts'
import { ceilingField, noPlace } from './resolve-options.ts'
import { failedRevision, pausedPool, pinnedPool, stalledByPin, untestedGates, withUndo } from './revisions/notices.ts'
import { inBackoff } from './rules/backoff.ts'
import { isStaying } from './snapshots/gather.ts'
import { snapshotNotice } from './snapshots/report.ts'
import { stalledByRemovals } from './stuck-removals.ts'
import { missingCurrent, targetOf } from './target.ts'
import { whyFloorUnreachable } from './unreachable-floor.ts'
import { unsupportedMessage } from './unsupported.ts'

type CauseFinder = (facts: PoolFacts, planned: PartialPlan) => Note | undefined

const CAUSES: readonly CauseFinder[] = [
  outdatedCrd,
  deleting,
  cannotCreate,
  unisolatedPool,
  backendProblem,
  creationFailures,
  addonNotStarted,
  failedRevision,
  failingFallback,
  blockedMember,
  impossibleUpgrade,
  createsLimited,
  addonsStarting,
  pendingSetup,
  untestedGates,
  keptSurplus,
  pausedPool,
  pausedUpgrade,
  overCeiling,
  atCeiling,
  pinnedPool,
  snapshotNotice,
  ignoredSettings,
]

export function poolNotice(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  for (const find of CAUSES) {
    const cause = find(facts, planned)
    if (cause !== undefined) return OF_THE_TEMPLATE.has(find) ? withFallbackState(cause, facts) : cause
  }
  return undefined
}

const OF_THE_TEMPLATE = new Set<CauseFinder>([cannotCreate, backendProblem, creationFailures, addonNotStarted])

/**
 * Returns why the pool is Stalled, or undefined if it is not. These causes usually need a person to act, for example by
 * correcting the pool's spec.
 */
export function stalledCause(facts: PoolFacts): Note | undefined {
  const isOverdue = facts.now >= (bootstrapDeadline(facts) ?? Number.POSITIVE_INFINITY)
  const bootstrap = isOverdue ? missingBootstrap(facts) : undefined
  return (
    outdatedCrd(facts) ??
    unsupported(facts) ??
    bootstrap ??
    stalledByHost(facts) ??
    failedRevision(facts) ??
    impossibleUpgrade(facts) ??
    stalledByRemovals(facts) ??
    stalledByPin(facts)
  )
}

/**
 * How long a BootstrapConfig may be missing before the pool is Stalled. This lets a pool and its BootstrapConfigs be
 * applied in any order.
 */
const BOOTSTRAP_GRACE_MS = 60_000

/**
 * Returns the time at which a missing BootstrapConfig makes the pool Stalled, in epoch milliseconds. The grace period
 * starts when the `Reconciling` condition first reports it.
 */
export function bootstrapDeadline(facts: PoolFacts): number | undefined {
  const { metadata, status } = facts.observed.pool
  if (missingBootstrap(facts) === undefined || metadata.deletionTimestamp !== undefined) return undefined
  const reported = (type: ConditionType) =>
    status?.conditions?.find((condition) => condition.type === type && condition.reason === Reason.BootstrapUnreadable)
  if (reported(ConditionType.Stalled)) return 0
  return (parseTimestamp(reported(ConditionType.Reconciling)?.lastTransitionTime) ?? facts.now) + BOOTSTRAP_GRACE_MS
}

function missingBootstrap(facts: PoolFacts): Note | undefined {
  const { specHash, pinned } = facts.observed
  const isMissing = specHash.state === 'unreadable' && specHash.reason === Reason.BootstrapUnreadable
  if (!isMissing) return undefined
  return warning(Reason.BootstrapUnreadable, pinned ? specHash.message : withUndo(specHash.message, facts))
}

const warning = (reason: string, message: string): Note => ({ reason, message, level: 'Warning' })
const info = (reason: string, message: string): Note => ({ reason, message, level: 'Info' })

function outdatedCrd({ observed: { crdProblem } }: PoolFacts): Note | undefined {
  return crdProblem === undefined ? undefined : warning(Reason.CrdOutdated, crdProblem)
}

function deleting(facts: PoolFacts): Note | undefined {
  const { deletionTimestamp, finalizers = [] } = facts.observed.pool.metadata
  if (deletionTimestamp === undefined) return undefined
  const { members, by, snapshots } = facts
  const parts = [
    `the pool is being deleted and has ${plural(members.length, 'member')} left`,
    by.leased.length > 0 && `waiting for ${plural(by.leased.length, 'lease')} to be released or to expire`,
    snapshots.goldens.length > 0 && `waiting for the removal of ${plural(snapshots.goldens.length, 'snapshot')}`,
    blockedMember(facts)?.message,
    ...finalizers.filter((name) => name !== Finalizer.poolCleanup).map((name) => `waiting for finalizer ${name}`),
  ]
  return info(Reason.PoolDeleting, parts.filter(Boolean).join('; '))
}

function unsupported(facts: PoolFacts): Note | undefined {
  if (facts.unsupported.length === 0) return undefined
  return warning(
    Reason.Unsupported,
    withUndo(unsupportedMessage(facts.observed.pool.spec.backend.type, facts.unsupported), facts),
  )
}

/** Returns why the pool cannot even try to create a member. */
export function cannotCreate(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  const { createRefusal } = facts.observed
  const cause = unsupported(facts) ?? missingBootstrap(facts)
  if (cause !== undefined) return cause
  if (createRefusal === undefined || !needsMembers(facts, planned)) return undefined
  return warning(Reason.CreateRefused, `the API server refuses to create ClusterInstances: ${createRefusal}`)
}

const needsMembers = (facts: PoolFacts, planned: PartialPlan): boolean => missingCurrent(facts, planned) > 0

const SETUP_REASONS: ReadonlySet<string> = new Set([Reason.GateNotReady, Reason.Bootstrapping, Reason.AddonsStarting])
const isInSetup = ({ notice }: Member): boolean => SETUP_REASONS.has(notice?.reason ?? '')

function backendProblem({ by }: PoolFacts): Note | undefined {
  const member = by.creating.find((one) => one.notice !== undefined && !one.drifted && !isInSetup(one))
  return member?.notice && warning(member.notice.reason, `${member.name}: ${member.notice.message}`)
}

function creationFailures(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  const { consecutive, lastReason = 'no details' } = facts.failures
  if (consecutive === 0) return undefined
  if (!inBackoff(facts) && facts.by.creating.length === 0 && !needsMembers(facts, planned)) return undefined
  return warning(
    Reason.CreateFailed,
    withUndo(`${lastReason} (${plural(consecutive, 'failure')} in a row; retrying with backoff)`, facts),
  )
}

/**
 * Returns a warning about a member that takes up room in the pool but has a problem, such as one that is quarantined or
 * stuck in its teardown.
 */
function blockedMember(facts: PoolFacts): Note | undefined {
  const { quarantined, unhealthy, recycling, leased } = facts.by
  const goldens = facts.snapshots.goldens.filter((golden) => !isStaying(golden))
  for (const bucket of [quarantined, unhealthy, recycling, leased, goldens]) {
    for (const member of bucket) {
      const cause = blockerOf(member, facts)
      if (cause !== undefined) return warning(cause.reason, `${member.name}: ${cause.message}`)
    }
  }
  return undefined
}

function blockerOf(
  { unmanaged, notice, bucket, since, recycleCause }: Member,
  { now, options }: PoolFacts,
): Member['notice'] {
  if (unmanaged !== undefined) return { reason: Reason.UnmanagedMember, message: unmanaged }
  if (bucket === 'quarantined') {
    const message = `quarantined because its cleanup could not be verified; \`kobe quarantine list\` shows what is left. Remove that, or give up with annotation ${Annotation.quarantineRelease}=<reason>`
    return { reason: Reason.Quarantined, message }
  }
  const isStuck = bucket === 'recycling' && recycleCause !== undefined && now - since > options.creatingTimeoutMs
  if (notice !== undefined || !isStuck) return notice
  return { reason: Reason.RecyclingStuck, message: `not destroyed after ${options.creatingTimeoutMs / 1000} s` }
}

const outdatedReady = ({ by }: PoolFacts): number => by.ready.filter((member) => member.drifted).length

function impossibleUpgrade(facts: PoolFacts): Note | undefined {
  const why = whyFloorUnreachable(facts)
  if (why === undefined || facts.options.maxRecycling === 0 || outdatedReady(facts) === 0) return undefined
  return warning(
    Reason.FloorNeverSatisfied,
    `${plural(outdatedReady(facts), 'outdated member')} can never be replaced: ${why}`,
  )
}

/**
 * Reports a member that is waiting for its addons, gates or bootstraps. Every new member does so for a while, so this
 * is reported only while no up-to-date member is Ready.
 */
function pendingSetup({ by }: PoolFacts): Note | undefined {
  const member = by.creating.find((one) => isOfCurrentRevision(one) && isInSetup(one))
  if (member?.notice === undefined || by.ready.some(isOfCurrentRevision)) return undefined
  return info(member.notice.reason, `${member.name}: ${member.notice.message}`)
}

/**
 * Reports that leases wait because of `maxConcurrentCreates`. The message has no member counts, because each change of
 * it causes a write to every lease in the queue.
 */
function createsLimited(facts: PoolFacts): Note | undefined {
  const {
    by,
    options,
    queueDepth,
    failures: { limit },
  } = facts
  if (limit?.state === 'Returned' && queueDepth > by.creating.length + by.ready.length)
    return warning(
      Reason.CreatesLimited,
      `leases wait because new members keep failing once the pool has ${limit.size}, so it grows by one at a time; look for a quota at the provider, or lower ${ceilingField(facts.observed.pool.spec)}`,
    )
  const taken = by.leased.length + by.quarantined.length
  const lastWithRoom = Math.min(queueDepth, options.ceiling - taken) - by.ready.length
  if (limitingSetting(options, lastWithRoom, taken) !== 'maxConcurrentCreates') return undefined
  const message = `leases wait because the pool creates at most ${plural(options.maxConcurrentCreates, 'member')} at a time; raise spec.maxConcurrentCreates`
  const setup = addonsStarting(facts) ?? pendingSetup(facts)
  return setup ? info(setup.reason, `${setup.message}; ${message}`) : info(Reason.CreatesLimited, message)
}

function pausedUpgrade(facts: PoolFacts): Note | undefined {
  if (facts.options.maxRecycling > 0 || outdatedReady(facts) === 0) return undefined
  const message = `the upgrade is paused with ${plural(outdatedReady(facts), 'outdated member')}, but new members still use the new template; set spec.upgradePolicy.maxRecycling above 0 to resume, or use \`kobe pool pause\` to keep jobs on the old one`
  return info(Reason.UpgradePaused, message)
}

function keptSurplus(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  if (facts.observed.pool.spec.upgradePolicy?.maxRecycling !== 0 || outdatedReady(facts) === 0) return undefined
  const { total } = targetOf(facts, planned)
  const ready = facts.by.ready.length - facts.claimed.size
  if (ready <= total) return undefined
  const message = `the pool keeps ${plural(ready, 'Ready member')} although it needs ${total}, because maxRecycling is 0 and ${plural(outdatedReady(facts), 'member is', 'members are')} outdated; set spec.upgradePolicy.maxRecycling above 0, or use \`kobe pool pause\` in its place`
  return info(Reason.UpgradePaused, message)
}

/**
 * Reports that the pool has more members than its limit allows. This happens after the limit is lowered, because that
 * does not end any lease.
 */
function overCeiling({ by: { leased, ready }, options, observed }: PoolFacts): Note | undefined {
  if (leased.length === 0 || leased.length + ready.length <= options.ceiling) return undefined
  return info(
    ready.length === 0 ? Reason.AllLeased : Reason.AtCeiling,
    `the pool is over its limit of ${options.ceiling}, with ${leased.length} leased and ${ready.length} Ready, and creates no members; release a lease or raise ${ceilingField(observed.pool.spec)}`,
  )
}

function atCeiling(facts: PoolFacts): Note | undefined {
  const { by, options, observed, queueDepth } = facts
  const remedy = `release a lease or raise ${ceilingField(observed.pool.spec)}`
  if (options.ceiling === 0) return queueDepth > 0 ? info(Reason.AtCeiling, noPlace(observed.pool.spec)) : undefined
  if (by.leased.length >= options.ceiling && by.leased.length + queueDepth > 0)
    return info(
      Reason.AllLeased,
      `every member is leased and the pool is at its limit of ${options.ceiling}; ${remedy}`,
    )
  const isFull = by.leased.length > 0 && by.leased.length + by.ready.length >= options.ceiling
  if (!isFull || by.ready.length > options.floor || outdatedReady(facts) === 0) return undefined
  return info(Reason.AtCeiling, `the upgrade waits for room under the pool's limit of ${options.ceiling}; ${remedy}`)
}
