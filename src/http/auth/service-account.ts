/**
 * Implements `auth.serviceAccount` of an AccessPolicy: the caller sends a ServiceAccount token, which a TokenReview on
 * the host cluster verifies. The token must carry one of the policy's audiences, so that tokens for the API server do
 * not work for Kobe, and tokens for Kobe do not work for the API server.
 */
import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type { AccessPolicy, ServiceAccountAuth } from '../../api/v1alpha1/access-policy.ts'
import type { VerifiedCredential } from '../../core/access/principal.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { bearerOf, type CredentialVerifier, unverifiedClaims } from './credential-verifier.ts'

/** How long a TokenReview is cached. The token of a deleted ServiceAccount or pod keeps its access for up to this long. */
const CACHE_MS = 10_000
const CACHE_ENTRIES = 1024
const REVIEWS = '/apis/authentication.k8s.io/v1/tokenreviews'

/** The result of a TokenReview, which is undefined if the token is not valid. */
type Review = { readonly username: string; readonly uid: string; readonly audiences: readonly string[] } | undefined

interface CachedReview {
  readonly review: Promise<Review>
  /** The time on the monotonic clock at which this cache entry expires. */
  readonly until: number
}

interface ServiceAccountDeps {
  readonly client: Pick<KubeClient, 'raw'>
  readonly clock: Pick<Clock, 'monotonic'>
}

export function createServiceAccountVerifier({ client, clock }: ServiceAccountDeps): CredentialVerifier {
  const remembered = new LRUCache<string, CachedReview>({ max: CACHE_ENTRIES })
  const review = (token: string, audiences: readonly string[]): Promise<Review> => {
    const key = hash('sha256', JSON.stringify([token, audiences]))
    const known = remembered.get(key)
    if (known !== undefined && clock.monotonic() < known.until) return known.review
    const asked = askForReview(client, token, audiences)
    remembered.set(key, { review: asked, until: clock.monotonic() + CACHE_MS })
    // A TokenReview request that fails is not cached, so the next caller tries again.
    asked.catch(() => remembered.delete(key))
    return asked
  }
  return {
    method: 'serviceAccount',
    async verify(authorization, policies) {
      const token = bearerOf(authorization) ?? ''
      const subject = unverifiedClaims(token)?.sub
      // The subject is unverified. It is used only to skip the review of tokens that no policy could accept.
      const candidates = policies.flatMap(accountOf).filter(({ account }) => usernameOf(account) === subject)
      for (const { policy, account } of candidates) {
        const answer = await review(token, account.audience)
        if (isProof(answer, account)) return proofOf(policy, account, answer)
      }
      return undefined
    },
  }
}

function accountOf(policy: AccessPolicy): { policy: AccessPolicy; account: ServiceAccountAuth }[] {
  const account = policy.spec.auth.serviceAccount
  return account === undefined ? [] : [{ policy, account }]
}

/**
 * Reports whether a TokenReview confirms both the ServiceAccount and one of its audiences. The audiences are checked
 * here too, because an API server that ignores them authenticates the token and returns no audience.
 */
const isProof = (review: Review, account: ServiceAccountAuth): review is NonNullable<Review> =>
  review?.username === usernameOf(account) && review.audiences.some((one) => account.audience.includes(one))

const proofOf = (
  policy: AccessPolicy,
  { name, namespace }: ServiceAccountAuth,
  { username, uid }: NonNullable<Review>,
): VerifiedCredential => ({ policy, method: 'serviceAccount', claims: { sub: username, namespace, name, uid } })

const usernameOf = ({ name, namespace }: ServiceAccountAuth): string => `system:serviceaccount:${namespace}:${name}`

async function askForReview(
  client: Pick<KubeClient, 'raw'>,
  token: string,
  audiences: readonly string[],
): Promise<Review> {
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', metadata: {}, spec: { token, audiences } }
  const { status } = (await client.raw('POST', REVIEWS, body)) as { status?: ReviewStatus }
  const { authenticated, user, audiences: matched = [] } = status ?? {}
  if (authenticated !== true || user?.username === undefined) return undefined
  return { username: user.username, uid: user.uid ?? '', audiences: matched }
}

interface ReviewStatus {
  readonly authenticated?: boolean
  readonly user?: { readonly username?: string; readonly uid?: string }
  readonly audiences?: readonly string[]
}
