/**
 * Counts creation failures. A failure is a member of the current template that became Failed or stayed Creating for
 * longer than `creatingTimeout`. Each failure is recorded by UID in the pool's status before the member is recycled, so
 * it counts once even if the operator restarts. The count is reset when a member becomes Ready after the last failure,
 * or when the template or its readiness gates change. A failed restore is counted against its snapshot instead, so that
 * a member can be built from scratch without a backoff.
 */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { CreationFailure, CreationLimit, PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { backoffMs } from '../../base/backoff.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { nextLimit } from './creation-limit.ts'
import type { Member } from './member.ts'
import type { SpecHashState } from './observed.ts'
import type { PoolOptions } from './resolve-options.ts'
import { hasNewGates } from './revisions/history.ts'

/** The most failure records that the CRD's schema allows in the status. */
const MAX_RECORDS = 64

export interface FailureAccount {
  readonly consecutive: number
  readonly records: readonly CreationFailure[]
  /** The failures that this reconcile is the first to see. */
  readonly fresh: readonly CreationFailure[]
  /**
   * The end of the backoff, in epoch milliseconds. No member of this template is created before then. It is absent
   * while `consecutive` is 0.
   */
  readonly nextAttemptAt?: number
  readonly lastReason?: string
  readonly limit?: CreationLimit
}

type FailureStatus = Pick<
  PoolStatus,
  'consecutiveFailures' | 'failures' | 'nextAttemptAt' | 'lastFailureReason' | 'creationLimit'
>

export function failureStatus({
  consecutive,
  records,
  nextAttemptAt,
  lastReason,
  limit,
}: FailureAccount): FailureStatus {
  return omitUndefined({
    creationLimit: limit,
    consecutiveFailures: consecutive,
    failures: [...records],
    nextAttemptAt: nextAttemptAt === undefined ? undefined : formatTimestamp(nextAttemptAt),
    lastFailureReason: consecutive === 0 ? undefined : lastReason,
  })
}

interface FailureInput {
  readonly status: (FailureStatus & Pick<PoolStatus, 'currentSpecHash' | 'currentGates'>) | undefined
  readonly members: readonly Member[]
  /** The members of all templates, which share the provider's quota. Default: `members`. */
  readonly all?: readonly Member[]
  readonly options: PoolOptions
  readonly specHash: SpecHashState
  readonly now: number
}

export function accountFailures(input: FailureInput): FailureAccount {
  const { status, members, now } = input
  const before = status?.failures ?? []
  const known = new Set(before.map((record) => record.uid))
  const fresh = members
    .filter((member) => !known.has(member.uid) && member.restore === undefined)
    .flatMap((member) => failureOf(member, input))
  const [isEdited, hasSucceeded] = [hasNewTemplate(input), hasSucceededSince(before, members)]
  const consecutive = (isEdited || hasSucceeded ? 0 : (status?.consecutiveFailures ?? 0)) + fresh.length
  const failed = new Set([...known, ...fresh.map(({ uid }) => uid)])
  const limit =
    status?.creationLimit || fresh.length > 0
      ? nextLimit({
          consecutive,
          hasFreshFailure: fresh.length > 0,
          hasSucceeded,
          now,
          before: isEdited ? undefined : status?.creationLimit,
          members: (input.all ?? members).filter(({ uid }) => !failed.has(uid)),
        })
      : undefined
  const records = keepRecords([...before, ...fresh], members, consecutive)
  const account = omitUndefined<FailureAccount>({ consecutive, records, fresh, limit })
  return consecutive === 0 ? account : withBackoff(account, input)
}

function withBackoff(account: FailureAccount, { status, options, now }: FailureInput): FailureAccount {
  const { consecutive, fresh } = account
  const recorded = status?.nextAttemptAt === undefined ? undefined : parseTimestamp(status.nextAttemptAt)
  // The time is rounded up to a whole second, as it will be stored. This keeps the backoff from ending early, and gives
  // every reconcile the same time.
  const pausedUntil = Math.ceil((now + backoffMs(consecutive, options.backoff)) / 1000) * 1000
  const nextAttemptAt = fresh.length > 0 ? pausedUntil : (recorded ?? now)
  const lastReason = reasonText(fresh.at(-1)) ?? status?.lastFailureReason
  return omitUndefined({ ...account, nextAttemptAt, lastReason })
}

/**
 * Reports whether the member has been Creating for longer than `creatingTimeout`. A member that the host cannot
 * schedule does not count as stuck.
 */
export const isStuckCreating = (member: Member, options: PoolOptions, now: number): boolean =>
  member.bucket === 'creating' && !member.unschedulable && now - member.since > options.creatingTimeoutMs

export function failureOf(
  member: Member,
  { options, specHash, now }: Pick<FailureInput, 'options' | 'specHash' | 'now'>,
): CreationFailure[] {
  const stuck = isStuckCreating(member, options, now)
  const failed = member.bucket === 'unhealthy' && member.failed
  // An outdated member's failure does not count, because it says nothing about the current template.
  if ((!stuck && !failed) || member.drifted) return []
  const hash = member.specHash ?? (specHash.state === 'known' ? specHash.hash : undefined)
  const message = failed
    ? member.message
    : `still Creating after ${Math.round((now - member.since) / 1000)} s${lastKnownCause(member)}`
  return [
    omitUndefined({
      uid: member.uid,
      name: member.name,
      reason: failed ? Reason.CreateFailed : timeoutReason(member),
      at: formatTimestamp(now),
      message: message === undefined ? undefined : message.slice(0, 4096),
      specHash: hash,
    }),
  ]
}

export const lastKnownCause = ({ message }: Member): string => (message === undefined ? '' : `: ${message}`)

/**
 * Returns the reason for a member that timed out while Creating. If a bootstrap is still running, it is the likely
 * cause, so the reason is BootstrapTimeout.
 */
export const timeoutReason = (member: Member): Reason =>
  member.activeBootstrap === undefined ? Reason.CreatingTimeout : Reason.BootstrapTimeout

function hasNewTemplate({ status, specHash }: FailureInput): boolean {
  const template = status?.currentSpecHash
  return (
    template !== undefined &&
    specHash.state === 'known' &&
    (template !== specHash.hash || hasNewGates(status, specHash))
  )
}

function hasSucceededSince(records: readonly CreationFailure[], members: readonly Member[]): boolean {
  const lastFailure = Math.max(0, ...records.map((record) => parseTimestamp(record.at) ?? 0))
  // The member must have become Ready strictly after the last failure. The order within one second is unknown, and a
  // wrong reset would hide a failure.
  return lastFailure > 0 && members.some((member) => !member.drifted && (member.readySince ?? 0) > lastFailure)
}

/**
 * Returns the failure records to keep in the status. After the count is reset, a record is kept while its member
 * exists, because the member would otherwise be counted as a new failure.
 */
function keepRecords(
  records: readonly CreationFailure[],
  members: readonly Member[],
  consecutive: number,
): CreationFailure[] {
  const alive = new Set(members.map((member) => member.uid))
  const kept = consecutive === 0 ? records.filter((record) => alive.has(record.uid)) : records
  return kept.slice(-MAX_RECORDS)
}

const reasonText = (failure: CreationFailure | undefined): string | undefined =>
  failure && `${failure.name}: ${failure.message ?? failure.reason}`
