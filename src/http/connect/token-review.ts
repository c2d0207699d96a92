/**
 * Makes a TokenReview of the lease's own token succeed, with which some clients find out who they are. The cluster has
 * never seen that token, because the proxy replaces it with the cluster's own credential.
 */

import type { IncomingMessage } from 'node:http'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import { readBounded } from '../../net/bounded-read.ts'
import type { Answer, Relay } from '../../net/relay.ts'
import { matchesSecret } from '../auth/static-token.ts'
import type { AuthorizedAccess } from './authorize.ts'
import type { ConnectRoute } from './route.ts'
import { ask } from './service-accounts.ts'

const TOKEN_REVIEWS = /^\/apis\/authentication\.k8s\.io\/v1\/tokenreviews\/?(\?|$)/
const SELF_REVIEWS = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
const SELF_REVIEW = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
const MAX_REVIEW_BYTES = 4 << 20

/**
 * Returns the relay for a request. A TokenReview by the lease's holder is forwarded like any other request, so that the
 * cluster authorizes and validates it, and only its verdict is corrected.
 */
export function withOwnTokenKnown(
  relay: Relay,
  route: ConnectRoute,
  access: AuthorizedAccess,
  timeoutMs: number,
): Relay {
  const isReview = relay.incoming.method === 'POST' && TOKEN_REVIEWS.test(route.target)
  if (!isReview || access.serviceAccount !== undefined) return relay
  async function* corrected(answer: IncomingMessage): AsyncIterable<Buffer> {
    const body = await readBounded(answer, 'the TokenReview', MAX_REVIEW_BYTES)
    const review = parseJson(body.toString())
    if (!isRecord(review) || !isAbout(review['spec'], route.token)) return yield body
    const self = await ask(access.guest, SELF_REVIEWS, timeoutMs, SELF_REVIEW)
    const user = isRecord(self) && isRecord(self['status']) ? self['status']['userInfo'] : undefined
    yield Buffer.from(JSON.stringify({ ...review, status: { authenticated: true, user } }))
  }
  const rewrite = (answer: IncomingMessage): Answer => ({ rawHeaders: withoutLength(answer), body: corrected(answer) })
  // Without these headers, the cluster answers in plain JSON, which every client reads.
  return { ...relay, withheld: new RegExp(`${relay.withheld.source}|^accept(-encoding)?$`), rewrite }
}

/** Reports whether a review asks about the token itself. A lease's token is valid for no audience that a client could name. */
function isAbout(spec: unknown, token: string | undefined): boolean {
  if (!isRecord(spec) || typeof spec['token'] !== 'string') return false
  return [spec['audiences'] ?? []].flat().length === 0 && matchesSecret(spec['token'], token)
}

const withoutLength = ({ rawHeaders }: IncomingMessage): string[] =>
  rawHeaders.filter((_, at) => rawHeaders[at - (at % 2)]?.toLowerCase() !== 'content-length')
