/**
 * When Kobe's CA and its serving certificates are replaced. A CA is replaced in three steps:
 * 1. Announce: a successor is created, and clients are given both CAs. The old one still signs.
 * 2. Switch: shortly before the old CA retires, the successor starts to sign.
 * 3. Retire: clients are no longer given the old CA.
 * All times are epoch milliseconds.
 */
import { DAY_MS } from '../../base/day.ts'

export const SERVING_LIFETIME_MS = 365 * DAY_MS
const RENEW_BEFORE_MS = 30 * DAY_MS
const ANNOUNCE_BEFORE_MS = 90 * DAY_MS
/** Below 30 days, because cert-manager and certbot renew when that much is left. */
const WARN_BEFORE_MS = 28 * DAY_MS
/** Every replica and ingress controller has this long to start serving the successor's certificate. */
const SWITCH_BEFORE_MS = 60_000

export interface AuthorityFacts {
  /** The CA that signs. Without its key, it can serve only as long as its stored certificate fits. */
  readonly current?: { readonly endsAt: number; readonly canServe: boolean }
  readonly hasSuccessor: boolean
  /** When the replacement in progress ends. */
  readonly retireAt?: number
  /** An administrator has asked for a replacement, with both CAs trusted for this long. */
  readonly requestedOverlapMs?: number
}

export type AuthorityStep =
  | { readonly kind: 'Create'; readonly reason: 'Missing' | 'Expired' | 'KeyMissing' }
  | { readonly kind: 'Announce'; readonly retireAt: number }
  | { readonly kind: 'Switch' }
  | { readonly kind: 'Retire' }

/** Returns the steps that are due, in order. `Create` is all three at once, for a CA that cannot be used any more. */
export function planAuthority(facts: AuthorityFacts, now: number): AuthorityStep[] {
  const { current, hasSuccessor } = facts
  if (!hasSuccessor) {
    if (current === undefined) return [{ kind: 'Create', reason: 'Missing' }]
    if (current.endsAt <= now) return [{ kind: 'Create', reason: 'Expired' }]
    if (!current.canServe) return [{ kind: 'Create', reason: 'KeyMissing' }]
  }
  return planOverlap(facts, current?.canServe ? current.endsAt : now, now)
}

function planOverlap(facts: AuthorityFacts, endsAt: number, now: number): AuthorityStep[] {
  const { hasSuccessor, requestedOverlapMs: requested } = facts
  const announces = requested !== undefined || (!hasSuccessor && endsAt - now <= ANNOUNCE_BEFORE_MS)
  const scheduled = facts.retireAt ?? Infinity
  if (!announces && !hasSuccessor) return scheduled <= now ? [{ kind: 'Retire' }] : []
  const retireAt = Math.min(announces ? now + (requested ?? Infinity) : scheduled, endsAt)
  const steps: AuthorityStep[] = announces ? [{ kind: 'Announce', retireAt }] : []
  return [...steps, ...finalSteps(retireAt - now)]
}

function finalSteps(leftMs: number): AuthorityStep[] {
  if (leftMs > SWITCH_BEFORE_MS) return []
  return leftMs > 0 ? [{ kind: 'Switch' }] : [{ kind: 'Switch' }, { kind: 'Retire' }]
}

/** A certificate cannot outlast its CA, so one that ends with its CA is kept to the end. */
export const isRenewalDue = (endsAt: number, authorityEndsAt: number, now: number): boolean =>
  endsAt <= now || (endsAt - now <= RENEW_BEFORE_MS && endsAt < authorityEndsAt)

/** For certificates that Kobe cannot renew while it runs. */
export const isEndingSoon = (endsAt: number, now: number): boolean => endsAt - now <= WARN_BEFORE_MS
