/** Asks a leased cluster about its ServiceAccount tokens. A tenant controls the responses, so their size and duration are limited. */

import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import type { Clock } from '../../kube/clock.ts'
import { fetchFrom } from '../../net/relay.ts'
import { destinationIn, type Guest } from './guest.ts'
import { ConnectError, unreachable } from './status-body.ts'

export interface ServiceAccounts {
  /**
   * Returns the ServiceAccount's user name if the cluster accepts the token, and otherwise undefined.
   * @throws ConnectError if the cluster does not answer or too many reviews are pending.
   */
  review(guest: Guest, token: string): Promise<string | undefined>
  /** Returns the IDs of the keys that the cluster signs tokens with. @throws ConnectError if they cannot be read. */
  keyIds(guest: Guest): Promise<readonly unknown[]>
}

/**
 * How long an accepted token is cached. This does not delay a revocation, because the cluster authenticates every
 * forwarded request again.
 */
const REVIEW_TTL_MS = 10_000
const KEYS_TTL_MS = 60_000
/**
 * The timeout for reading a cluster's keys. It is short because a request whose path names no lease waits for the keys
 * of every leased cluster.
 */
const KEYS_TIMEOUT_MS = 3_000
/** The limit on concurrent TokenReviews per cluster. It is needed because anybody who knows a lease's name can cause a review. */
const MAX_PENDING_REVIEWS = 32
const MAX_ACCEPTED_TOKENS = 1000
const MAX_TOKEN_LENGTH = 16_384
const MAX_ANSWER_BYTES = 1 << 16

/** Returns the key ID (`kid`) in the header of a JWT without verifying the token, or undefined for any other token. */
export function keyIdOf(token: string): string | undefined {
  const header = token.length > MAX_TOKEN_LENGTH ? undefined : /^([\w-]+)\.[\w-]+\.[\w-]+$/.exec(token)?.[1]
  if (header === undefined) return undefined
  const kid = member(parseJson(Buffer.from(header, 'base64url').toString()), 'kid')
  return typeof kid === 'string' ? kid : undefined
}

interface GuestState {
  /** The TokenReviews in progress. This map and `accepted` are keyed by the token's digest. */
  readonly pending: Map<string, Promise<string | undefined>>
  readonly accepted: LRUCache<string, { readonly user: string; readonly until: number }>
  keys?: { readonly ids: Promise<readonly unknown[]>; until: number }
}

export function createServiceAccounts(clock: Clock, timeoutMs: number): ServiceAccounts {
  const states = new WeakMap<Guest, GuestState>()
  const stateOf = (guest: Guest): GuestState =>
    states.getOrInsertComputed(guest, () => ({
      pending: new Map(),
      accepted: new LRUCache({ max: MAX_ACCEPTED_TOKENS }),
    }))
  return {
    async review(guest, token) {
      const { pending, accepted } = stateOf(guest)
      const digest = hash('sha256', token)
      const cached = accepted.get(digest)
      if (cached !== undefined && cached.until > clock.monotonic()) return cached.user
      const user = await (pending.get(digest) ?? track(pending, digest, () => reviewToken(guest, token, timeoutMs)))
      if (user !== undefined) accepted.set(digest, { user, until: clock.monotonic() + REVIEW_TTL_MS })
      return user
    },
    async keyIds(guest) {
      const state = stateOf(guest)
      if (state.keys !== undefined && state.keys.until > clock.monotonic()) return await state.keys.ids
      // If the keys cannot be read, the previous ones remain in use. Otherwise another tenant could claim the key IDs
      // of a cluster that is slow for a moment, and receive its tokens.
      const previous = state.keys?.ids
      const reading = readKeyIds(guest).catch((error: unknown) => previous ?? Promise.reject(error))
      // A read that fails is cached too, but only for `REVIEW_TTL_MS`. Once there are keys, the entry is extended to `KEYS_TTL_MS`.
      const keys = { ids: reading, until: clock.monotonic() + REVIEW_TTL_MS }
      state.keys = keys
      const ids = await keys.ids
      keys.until = clock.monotonic() + KEYS_TTL_MS
      return ids
    },
  }
}

function track(pending: GuestState['pending'], digest: string, start: () => Promise<string | undefined>) {
  if (pending.size >= MAX_PENDING_REVIEWS) throw tooManyReviews()
  const review = start().finally(() => pending.delete(digest))
  pending.set(digest, review)
  return review
}

async function reviewToken(guest: Guest, token: string, timeoutMs: number): Promise<string | undefined> {
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } }
  const status = member(await ask(guest, '/apis/authentication.k8s.io/v1/tokenreviews', timeoutMs, body), 'status')
  const user = member(member(status, 'user'), 'username')
  const isServiceAccount = typeof user === 'string' && user.startsWith('system:serviceaccount:')
  return member(status, 'authenticated') === true && isServiceAccount ? user : undefined
}

async function readKeyIds(guest: Guest): Promise<readonly unknown[]> {
  const keys = member(await ask(guest, '/openid/v1/jwks', KEYS_TIMEOUT_MS), 'keys')
  return Array.isArray(keys) ? keys.map((key) => member(key, 'kid')) : []
}

/** Sends a request of the proxy's own to a leased cluster, and returns its JSON. @throws ConnectError if it fails. */
export async function ask(guest: Guest, path: string, timeoutMs: number, body?: object): Promise<unknown> {
  try {
    const response = await fetchFrom(destinationIn(guest, path), AbortSignal.timeout(timeoutMs), body)
    const content = await readBounded(response)
    if ((response.statusCode ?? 500) >= 300) throw new Error(`${path} answered ${response.statusCode}`)
    return parseJson(content.toString())
  } catch (error) {
    throw unreachable(error, 'upstream_response')
  }
}

async function readBounded(body: AsyncIterable<Buffer>): Promise<Buffer> {
  let content = Buffer.alloc(0)
  for await (const chunk of body) {
    content = Buffer.concat([content, chunk])
    if (content.length > MAX_ANSWER_BYTES) throw new Error(`the answer is longer than ${MAX_ANSWER_BYTES} bytes`)
  }
  return content
}

const member = (value: unknown, key: string): unknown => (isRecord(value) ? value[key] : undefined)

function tooManyReviews(): ConnectError {
  const message = 'too many ServiceAccount tokens are being verified for this lease; try again in a moment'
  return new ConnectError({ status: 503, message, outcome: 'backend_error', retryAfterSeconds: 1 })
}
