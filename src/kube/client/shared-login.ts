/** Keeps the credentials that a plugin or an OIDC issuer has issued, and renews them. */

import { backoffMs } from '../../base/backoff.ts'
import type { Clock } from '../clock.ts'
import type { CredentialSource, Credentials } from './connection.ts'

export interface Issued {
  readonly credentials: Credentials
  readonly expiresAt: number
}

/** How often in a row credentials may be asked for in vain before Kobe pauses between its attempts. */
const MAX_QUICK_ATTEMPTS = 3
const BACKOFF = { baseMs: 1_000, maxMs: 30_000 }
/** Credentials that are rejected sooner than this after they were issued count as an attempt in vain. */
const MIN_LIFE_MS = 3_000

/** `previous` has expired, or was rejected. */
type Issue = (previous: Issued | undefined) => Promise<Issued>

interface Login {
  credentials(issue: Issue): Promise<Credentials>
  rejected(credentials: Credentials): void
}

const logins = new WeakMap<Clock, Map<string, Login>>()

/**
 * Returns the credentials that `issue` obtains. As in client-go, all clients of this process share them if their `identity` is
 * equal, so that one login serves every cluster of a user.
 */
export function sharedLogin(identity: unknown, issue: Issue, clock: Clock): CredentialSource {
  const login = logins
    .getOrInsert(clock, new Map())
    .getOrInsertComputed(JSON.stringify(identity), () => createLogin(clock))
  return { credentials: () => login.credentials(issue), rejected: login.rejected }
}

/**
 * Credentials are issued anew when they expire or the server rejects them. After a login has expired, every request would
 * try again, which may open a browser or lock an account. So the attempts back off, and requests get the last answer meanwhile.
 */
function createLogin(clock: Clock): Login {
  let issued: (Issued & { readonly at: number }) | undefined
  let previous: Issued | undefined
  /** The last attempt. Concurrent requests share it, so that a plugin starts only once. */
  let last: Promise<Credentials> | undefined
  let isRunning = false
  let failures = 0
  let retryAt = Number.NEGATIVE_INFINITY
  const discard = (): void => {
    if (issued !== undefined && clock.monotonic() - issued.at >= MIN_LIFE_MS) failures = 0
    issued = undefined
  }
  const countFailure = (): void => {
    failures += 1
    retryAt = clock.monotonic() + backoffMs(failures - MAX_QUICK_ATTEMPTS, BACKOFF)
  }
  async function renew(issue: Issue): Promise<Credentials> {
    discard()
    isRunning = true
    try {
      previous = await issue(previous)
      issued = { ...previous, at: clock.monotonic() }
      return issued.credentials
    } catch (error) {
      countFailure()
      throw error
    } finally {
      isRunning = false
    }
  }
  return {
    async credentials(issue) {
      if (issued !== undefined && clock.now() < issued.expiresAt) return issued.credentials
      if (last === undefined || (!isRunning && clock.monotonic() >= retryAt)) last = renew(issue)
      return await last
    },
    rejected({ headers, cert }) {
      const own = issued?.credentials
      if (own === undefined || headers['authorization'] !== own.headers['authorization'] || cert !== own.cert) return
      discard()
      countFailure()
    },
  }
}
