/**
 * Plans a teardown that proves that the cluster is gone. It inspects the member, records newly found resources,
 * destroys the cluster, inspects again, issues the receipt and removes the instance. A member that is not proven gone
 * by its deadline is quarantined. Its cleanup is then retried until it succeeds or somebody releases the member.
 *
 * IMPORTANT: newly found resources are recorded before anything is deleted, because a PersistentVolume can be found
 * only through its claim.
 */
import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { LeaseBinding, TeardownReceipt } from '../../api/v1alpha1/lease-binding.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { wantsProof } from '../cleanup/eligibility.ts'
import { describeSubject, extendManifest, type Inspection, type SubjectState } from '../cleanup/inspection.ts'
import { isRetryPending, requestsOf } from '../cleanup/quarantine.ts'
import { isFinal, receiptCause, renderReceipt, sameFindings } from '../cleanup/receipt.ts'
import { sameStatus } from '../status-equality.ts'
import type { InstanceAction } from './action.ts'
import { takenBy } from './holder.ts'
import { settle, statusOf, withNotice } from './instance-status.ts'
import type { DestroyEvidence, InstanceObserved } from './observed.ts'
import { note, removeObject, type Step } from './step.ts'

const DEFAULT_CLEANUP_TIMEOUT_MS = 300_000
const POLL_MS = 1_000
const SLOW_POLL_MS = 5_000
/**
 * How long a teardown may take before polling slows down and the remaining resources are shown in the Notice condition
 * of the instance and its pool.
 */
const SLOW_AFTER_MS = 30_000
const QUARANTINE_RETRY_MS = 120_000

const ATTEMPT: Step = {
  actions: [{ kind: 'DestroyMember' }, { kind: 'DeleteOperatorObjects' }, { kind: 'InspectMember' }],
}

/**
 * Returns the lease binding if it requires a verified cleanup. Both the lease and the instance store the binding, and
 * either copy is enough, so losing one cannot turn a verified cleanup into an ordinary one.
 */
export function bindingToProve(observed: InstanceObserved): LeaseBinding | undefined {
  const { binding } = observed.instance.status ?? {}
  return recipient(observed)?.status?.binding ?? (binding?.cleanupMode === undefined ? undefined : binding)
}

const recipient = ({ instance, lease }: InstanceObserved): ClusterLease | undefined =>
  lease.state === 'found' && wantsProof(lease.lease) && takenBy(lease.lease) === instance.metadata.uid
    ? lease.lease
    : undefined

export function planVerifiedTeardown(observed: InstanceObserved, binding: LeaseBinding, now: number): Step {
  const {
    instance,
    evidence: { inspection, destroy },
  } = observed
  const issued = recipient(observed)?.status?.teardownReceipt
  if (issued !== undefined && isFinal(issued)) return removeObject(observed, receiptCause(issued))
  if (inspection === undefined) return { actions: [{ kind: 'InspectMember' }] }
  const status = statusOf(instance)
  const manifest = status.creationManifest?.length
    ? extendManifest(status.creationManifest, inspection.subjects)
    : undefined
  if (manifest && manifest.length !== status.creationManifest?.length)
    return { status: { ...status, creationManifest: manifest } }
  if (destroy === undefined || !sameStatus(inspection.requests, requestsOf(instance))) return ATTEMPT
  return conclude(
    observed,
    { binding, subjects: withGaps(inspection.subjects, manifest, destroy), at: inspection.at },
    now,
  )
}

/**
 * Returns the inspection with an `unknown` entry for anything that keeps it from being complete: a manifest entry that
 * was not looked up, a missing manifest, a failed destroy call, or resources that only the backend still sees.
 */
function withGaps(
  subjects: Inspection,
  manifest: readonly ManifestEntry[] | undefined,
  destroy: DestroyEvidence,
): Inspection {
  const gap = (subject: string, how: string, entry?: ManifestEntry): SubjectState => ({
    subject,
    entry,
    state: 'unknown',
    how,
  })
  const answered = new Set(subjects.map(({ entry }) => entry?.uid))
  const skipped = manifest?.filter(({ uid }) => !answered.has(uid))
  const all = [
    ...subjects,
    ...(skipped?.map((entry) => gap(entry.subject ?? entry.kind, 'it was not looked up', entry)) ?? [
      gap('creationManifest', 'it was removed from the status of the instance'),
    ]),
  ]
  if (destroy.error !== undefined) return [...all, gap('deletion', destroy.error)]
  if (destroy.gone || unproven(all).length > 0) return all
  return [...all, gap('deletion', `the backend waits for ${destroy.remaining.join(', ')}`)]
}

const unproven = (subjects: Inspection): string[] =>
  subjects.filter(({ state }) => state !== 'absent').map(describeSubject)

interface Attempt {
  readonly binding: LeaseBinding
  readonly subjects: Inspection
  /** The time at which the inspection ended, in epoch milliseconds. */
  readonly at: number
}

function conclude(observed: InstanceObserved, attempt: Attempt, now: number): Step {
  const { instance } = observed
  const { phase, quarantine, stateSince } = statusOf(instance)
  const isQuarantined = phase === InstancePhase.Quarantined
  const left = unproven(attempt.subjects)
  const isRetry = isQuarantined && (left.length === 0 || isRetryPending(instance))
  const startedAt = recipient(observed)?.status?.teardownReceipt?.startedAt ?? stateSince
  const receipt = renderReceipt(
    { ...attempt, startedAt, retryCount: (quarantine?.retries ?? 0) + Number(isRetry) },
    now,
  )
  if (left.length === 0) return finish(observed, receipt)
  if (!isQuarantined && attempt.at < deadlineOf(observed)) return keepTrying(observed, attempt, now)
  const { release } = requestsOf(instance)
  if (!isQuarantined || release === undefined) return hold(observed, attempt, receipt, now)
  const by = instance.metadata.annotations?.[Annotation.quarantineReleasedBy]
  return finish(observed, { ...receipt, abandoned: omitUndefined({ at: formatTimestamp(now), reason: release, by }) })
}

/**
 * Returns the time from which the cleanup timeout runs. The timeout starts again after an operator restart, so that the
 * operator's downtime does not count.
 */
const startOf = ({ instance, watchingSince }: InstanceObserved): number =>
  Math.max(parseTimestamp(instance.status?.stateSince) ?? 0, watchingSince)

function deadlineOf(observed: InstanceObserved): number {
  const timeout = observed.pool.state === 'found' ? observed.pool.pool.spec.cleanupTimeout : undefined
  return startOf(observed) + ((timeout && parseDuration(timeout)) || DEFAULT_CLEANUP_TIMEOUT_MS)
}

function keepTrying(observed: InstanceObserved, { subjects, at }: Attempt, now: number): Step {
  const isSlow = at - startOf(observed) > SLOW_AFTER_MS
  const due = at + (isSlow ? SLOW_POLL_MS : POLL_MS)
  if (now >= due) return ATTEMPT
  const cause = { reason: Reason.DestroyPending, message: `not proven gone yet: ${unproven(subjects).join('; ')}` }
  return {
    status: withNotice(observed.instance, isSlow ? cause : undefined, now),
    notes: [note(cause, 'Debug')],
    wakeAt: [due],
  }
}

function hold(observed: InstanceObserved, { subjects, at }: Attempt, receipt: TeardownReceipt, now: number): Step {
  const { instance } = observed
  const before = statusOf(instance)
  const cause = { reason: Reason.Quarantined, message: `quarantined: ${unproven(subjects).join('; ')}` }
  const notes = [note(cause, 'Warning')]
  if (now >= at + QUARANTINE_RETRY_MS) return { ...ATTEMPT, notes }
  const quarantine: NonNullable<typeof before.quarantine> = omitUndefined({
    since: before.quarantine?.since ?? formatTimestamp(now),
    reason: receipt.checks.find(({ reason }) => reason !== undefined)?.reason ?? Reason.Quarantined,
    subjects: unproven(subjects),
    retries: receipt.retryCount,
    lastRetry: requestsOf(instance).retry,
  })
  const lease = recipient(observed)
  const isKnown = lease
    ? sameFindings(lease.status?.teardownReceipt, receipt)
    : sameStatus(before.quarantine, quarantine)
  const status = { ...before, phase: InstancePhase.Quarantined, stateSince: quarantine.since, quarantine }
  return {
    actions: isKnown ? [] : [{ kind: 'IssueReceipt', receipt, lease }],
    status: settle(instance, status, { ...cause, notice: cause.reason }, now),
    notes,
    wakeAt: [at + QUARANTINE_RETRY_MS],
  }
}

/**
 * Issues the final receipt. If the lease exists, the instance is deleted in a later reconcile, once the receipt appears
 * on the lease. Otherwise the receipt is only written to the audit log.
 */
function finish(observed: InstanceObserved, receipt: TeardownReceipt): Step {
  const lease = recipient(observed)
  const issue: InstanceAction = { kind: 'IssueReceipt', receipt, lease }
  if (lease !== undefined) return { actions: [issue] }
  const { actions = [], ...step } = removeObject(observed, receiptCause(receipt))
  return { ...step, actions: actions.some(({ kind }) => kind === 'RemoveFinalizer') ? [issue, ...actions] : actions }
}
