/**
 * Decides when Kobe's CA and its serving certificates are replaced. All times are epoch milliseconds. A CA is replaced
 * in three steps:
 * 1. Announce: a successor is created, and clients are given both CAs. The old CA still signs.
 * 2. Switch: shortly before the old CA retires, the successor starts to sign.
 * 3. Retire: the old CA is removed from the bundle that clients are given.
 */
import { DAY_MS } from '../../base/day.ts'

export const SERVING_LIFETIME_MS = 365 * DAY_MS
const RENEW_BEFORE_MS = 30 * DAY_MS
const ANNOUNCE_BEFORE_MS = 90 * DAY_MS
/**
 * How long before a certificate expires Kobe starts to warn. This is less than 30 days, because cert-manager and
 * certbot renew when 30 days are left.
 */
const WARN_BEFORE_MS = 28 * DAY_MS
/**
 * How long before the old CA retires its successor starts to sign. Every replica and ingress controller has this long
 * to start serving the new certificate.
 */
const SWITCH_BEFORE_MS = 60_000

export interface AuthorityFacts {
  /**
   * The CA that currently signs. `canServe` is true if its private key is available, or if a stored serving certificate
   * from this CA is still usable.
   */
  readonly current?: { readonly endsAt: number; readonly canServe: boolean }
  readonly hasSuccessor: boolean
  /** The time at which the old CA retires, while a replacement is in progress. */
  readonly retireAt?: number
  /** How long both CAs are to be trusted. It is set only if an administrator has requested a replacement. */
  readonly requestedOverlapMs?: number
}

export type AuthorityStep =
  | { readonly kind: 'Create'; readonly reason: 'Missing' | 'Expired' | 'KeyMissing' }
  | { readonly kind: 'Announce'; readonly retireAt: number }
  | { readonly kind: 'Switch' }
  | { readonly kind: 'Retire' }

/**
 * Returns the CA replacement steps that are due, in order. `Create` replaces a missing or unusable CA at once, without
 * a period in which both CAs are trusted.
 */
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

/**
 * Reports whether a serving certificate must be renewed. A certificate that expires together with its CA is kept until
 * it expires, because a renewed one could not last longer.
 */
export const isRenewalDue = (endsAt: number, authorityEndsAt: number, now: number): boolean =>
  endsAt <= now || (endsAt - now <= RENEW_BEFORE_MS && endsAt < authorityEndsAt)

/** Reports whether a certificate expires soon enough for a warning. It is used for certificates that Kobe cannot renew while it runs. */
export const isEndingSoon = (endsAt: number, now: number): boolean => endsAt - now <= WARN_BEFORE_MS
