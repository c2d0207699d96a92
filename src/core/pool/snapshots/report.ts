/**
 * Builds a pool's snapshot status and notices: whether its members are restored from a snapshot, why not, and whether
 * restoring is faster.
 */
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { SnapshotStatus } from '../../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import type { Note } from '../../plan.ts'
import type { PartialPlan, PoolFacts } from '../facts.ts'
import type { Member } from '../member.ts'
import type { PoolObserved } from '../observed.ts'
import { ceilingField } from '../resolve-options.ts'
import { isCurrent } from './gather.ts'
import { needsGolden } from './golden-rule.ts'
import { hasSpareRoom } from './room.ts'

export function snapshotsIgnored({ pool: { spec }, capabilities }: PoolObserved): string[] {
  if (!spec.snapshot?.enabled || capabilities.hasSnapshots) return []
  const why = capabilities.whyNoSnapshots === undefined ? '' : ` ${capabilities.whyNoSnapshots}`
  return [
    `spec.snapshot has no effect: backend ${spec.backend.type} has no snapshots${why}, so every member is made from scratch`,
  ]
}

export function snapshotStatus(facts: PoolFacts, planned: PartialPlan): SnapshotStatus | undefined {
  const { settings, usable, failures, request } = facts.snapshots
  if (settings === undefined) return undefined
  const normal = usable ? `members are restored from the snapshot of ${usable.name}` : 'there is no snapshot yet'
  const timestamp = (at: number | undefined) => (at === undefined ? undefined : formatTimestamp(at))
  return omitUndefined({
    message: snapshotNotice(facts, planned)?.message ?? normal,
    savedAt: timestamp(usable?.savedAt),
    ...figures(facts),
    failures: failures.total,
    consecutiveFailures: failures.consecutive,
    lastFailure: lastFailure(facts),
    nextAttemptAt: timestamp(failures.nextAttemptAt),
    failed: failures.uids.size === 0 ? undefined : [...failures.uids],
    ...request,
  })
}

const lastFailure = ({ snapshots, observed }: PoolFacts): string | undefined =>
  snapshots.failures.fresh.at(-1)?.message ?? observed.pool.status?.snapshot?.lastFailure

/**
 * Returns how long the newest member built from scratch and the newest restored member took to become Ready. A golden
 * member counts as built from scratch. Each figure is kept after its member is gone, until the template changes.
 */
function figures({ members, snapshots, observed }: PoolFacts): Pick<SnapshotStatus, 'freshMillis' | 'restoredMillis'> {
  const { pool, specHash } = observed
  const isNew = specHash.state === 'known' && specHash.hash !== pool.status?.currentSpecHash
  const before = isNew ? undefined : pool.status?.snapshot
  const timed: Member[] = [...members, ...snapshots.goldens]
    .filter((member) => member.readyAfterMillis !== undefined && isCurrent(member, observed))
    .sort((left, right) => right.index - left.index)
  return omitUndefined({
    freshMillis: timed.find(({ restore }) => restore === undefined)?.readyAfterMillis ?? before?.freshMillis,
    restoredMillis: timed.find(({ restore }) => restore !== undefined)?.readyAfterMillis ?? before?.restoredMillis,
  })
}

export function snapshotNotice(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  if (facts.snapshots.settings === undefined) return undefined
  return obstacle(facts, planned) ?? progress(facts)
}

function obstacle(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  const { usable, failures } = facts.snapshots
  const meanwhile = usable
    ? `members are restored from the snapshot of ${usable.name}`
    : 'members are made from scratch'
  const isDue = needsGolden(facts)
  if (failures.consecutive > 0 && (usable === undefined || isDue)) {
    const message = `${meanwhile} after ${plural(failures.consecutive, 'snapshot failure')} in a row: ${lastFailure(facts)}${howToRequest(facts)}`
    return { reason: Reason.SnapshotFailed, message, level: 'Warning' }
  }
  if (isDue && !hasSpareRoom(facts, planned)) {
    const message = `there is no room for a golden member, so ${meanwhile}; raise ${ceilingField(facts.observed.pool.spec)} above ${facts.options.ceiling}`
    return { reason: Reason.SnapshotNoRoom, message, level: 'Warning' }
  }
  return undefined
}

function progress(facts: PoolFacts): Note | undefined {
  const { usable, coming } = facts.snapshots
  if (usable !== undefined) return slower(facts)
  if (coming === undefined) return notRequested(facts)
  const message = `golden member ${coming.name} is being prepared for the snapshot: ${coming.message ?? 'it is new'}`
  return { reason: Reason.SnapshotSaving, message, level: coming.unschedulable ? 'Warning' : 'Info' }
}

/** Returns advice on how to request a new snapshot, or an empty string if one is being made or will be made automatically. */
function howToRequest(facts: PoolFacts): string {
  if (needsGolden(facts) || facts.snapshots.coming !== undefined) return ''
  return `; for a new snapshot, give the pool's annotation ${Annotation.refreshSnapshot} a new value`
}

function notRequested(facts: PoolFacts): Note | undefined {
  if (needsGolden(facts)) return undefined
  const message = `members are made from scratch, because this template has no snapshot and refreshOn is Manual${howToRequest(facts)}`
  return { reason: Reason.SnapshotNotRequested, message, level: 'Info' }
}

/**
 * Reports whether restoring is slower than building from scratch by a wide margin. The margin is needed because each
 * time is a single sample, and a busy machine can add seconds to either.
 */
const isClearlySlower = (restoredMillis: number, freshMillis: number): boolean =>
  restoredMillis > freshMillis + Math.max(freshMillis / 2, 5_000)

function slower(facts: PoolFacts): Note | undefined {
  const { freshMillis, restoredMillis } = figures(facts)
  if (freshMillis === undefined || restoredMillis === undefined) return undefined
  if (!isClearlySlower(restoredMillis, freshMillis)) return undefined
  const message = `the snapshot is the slower way: a restored member took ${restoredMillis / 1000} s, and one from scratch ${freshMillis / 1000} s; consider setting spec.snapshot.enabled to false`
  return { reason: Reason.SnapshotSlower, message, level: 'Info' }
}
