/** Encodes statuses as short texts with only what a planner can distinguish, without names, versions or absolute times. */
import { parseTimestamp } from '../../../src/api/timestamp.ts'
import type { InstanceStatus } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { LeaseStatus } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { PoolStatus } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { TICK_MS } from './world.ts'

const moments = new Map<string, number | undefined>()

/** A cached `parseTimestamp`. Only a few timestamps occur, each of them many times. */
export function momentOf(text: string | null | undefined): number | undefined {
  if (!text) return undefined
  if (!moments.has(text)) moments.set(text, parseTimestamp(text))
  return moments.get(text)
}

/** In ticks: `0`, `1`, `2` and more ago; `f1`, `f2` ahead, `f3` further; `-` when there is none. */
export function ageOf(text: string | null | undefined, now: number, oldest = 2): string {
  const at = momentOf(text)
  if (at === undefined) return '-'
  return at > now
    ? `f${Math.min(3, Math.ceil((at - now) / TICK_MS))}`
    : String(Math.min(oldest, Math.floor((now - at) / TICK_MS)))
}

const PHASES: Readonly<Record<string, string>> = { Creating: 'c', Ready: 'r', Leased: 'l', Recycling: 'x' }

export function encodeInstanceStatus(status: InstanceStatus | undefined, now: number): string {
  if (status === undefined) return '?'
  const { phase, specHash, createdWith, stateSince, idleSince, healthFailures, conditions } = status
  const since = phase === 'Leased' ? '' : ageOf(stateSince, now)
  return [
    PHASES[phase] ?? phase,
    specHash?.slice(0, 3) ?? '-',
    createdWith?.cluster?.version ?? '-',
    since,
    phase === 'Ready' ? ageOf(idleSince, now) : '',
    Math.min(3, healthFailures),
    phase === 'Recycling' ? conditions?.find(({ type }) => type === 'Ready')?.reason : '',
    isChanged(status) ? '!' : '',
    status.binding ? 'b' : '',
    status.workloads?.notStarted.length,
    phase === 'Recycling' && status.workloads ? Boolean(status.readySince) : '',
    phase === 'Creating' ? conditions?.find(({ type }) => type === 'Provisioned')?.reason : '',
  ].join(',')
}

/** Reports whether the phase is inconsistent with the rest of the status, which means that it was changed by hand. */
export const isChanged = ({ phase, readySince, conditions }: InstanceStatus): boolean =>
  phase === 'Ready'
    ? conditions?.some(({ type, reason }) => type === 'Ready' && reason !== 'Ready') === true
    : phase === 'Creating' && Boolean(readySince)

export function encodeLeaseStatus(status: LeaseStatus | undefined, now: number): string {
  if (status === undefined) return '?'
  const { phase, queuePosition, expiresAt, endedAt, conditions } = status
  const reason = conditions?.find(({ type }) => type === 'Bound')?.reason ?? '-'
  // Two causes of waiting share one reason.
  const forRoom = phase === 'Pending' && status.message?.includes('recycled member') ? 'r' : ''
  // A lease whose cluster was lost stays for an hour.
  const oldest = reason === 'InstanceVanished' ? Math.ceil(3_600_000 / TICK_MS) : 2
  const ends = phase === 'Bound' ? ageOf(expiresAt, now) : ageOf(endedAt, now, oldest)
  return [
    phase[0],
    queuePosition,
    ends,
    reason + forRoom,
    status.clusterName ? 'c' : '',
    status.lastHeartbeat ? 'h' : '',
    encodeReceipt(status),
  ].join(',')
}

const encodeReceipt = ({ teardownReceipt: receipt }: LeaseStatus): string =>
  receipt
    ? `${receipt.retryCount}${receipt.abandoned ? 'a' : ''}${receipt.checks.map(({ reason }) => reason?.[0])}`
    : ''

export function encodePoolStatus(status: PoolStatus | undefined, now: number): string {
  if (status === undefined) return '?'
  const { conditions = [], upgrade, failures = [] } = status
  return [
    status.phase,
    status.ready,
    status.leased,
    status.creating,
    status.recycling,
    status.unhealthy,
    status.quarantined,
    status.queueDepth,
    status.warmTarget,
    status.drifted,
    status.currentSpecHash?.slice(0, 3),
    status.effectiveSurge ?? '-',
    upgrade === undefined ? '-' : `${upgrade.oldHash?.slice(0, 3)}${upgrade.newHash?.slice(0, 3)}${upgrade.remaining}`,
    Math.min(4, status.consecutiveFailures ?? 0),
    ageOf(status.nextAttemptAt, now),
    failures.length > 0 ? ageOf(failures.at(-1)?.at, now) : '-',
    ...conditions.map(({ type, status: holds, reason }) => `${type[0]}${type[1]}${holds[0]}${reason}`),
  ].join(',')
}
