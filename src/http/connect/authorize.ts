/**
 * Authorizes requests to the `/connect` proxy. The lease's token acts as the cluster's administrator, and a
 * ServiceAccount token that the cluster accepts acts as that account. Both work only while the lease is Bound and
 * unexpired, and while the lease and its ClusterInstance name each other. A wrong token and an unknown lease get the
 * same answer, so only the holder of a lease learns what state it is in.
 */

import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import { TOKEN_BYTES } from '../../core/lease/token-secret.ts'
import { endedByOperator, whyNotReady } from '../../core/lease/trouble.ts'
import type { Clock } from '../../kube/clock.ts'
import { matchesSecret } from '../auth/static-token.ts'
import type { ConnectTokens } from '../leases/connect-token.ts'
import type { LeaseAccess } from '../leases/lease-access.ts'
import type { LeaseStore } from '../leases/lease-store.ts'
import { createRevokedIndex, isRevokedToken, unusableRefusal } from './ended-lease.ts'
import { type Guest, withCallerToken } from './guest.ts'
import { createIssuerIndex, type Issuers } from './issuer-index.ts'
import type { ConnectRoute } from './route.ts'
import { keyIdOf, type ServiceAccounts } from './service-accounts.ts'
import { ConnectError, type Refusal } from './status-body.ts'

export interface AuthorizedAccess {
  readonly leaseName: string
  /** The connection to the leased cluster, with the credential under which this caller's request is forwarded. */
  readonly guest: Guest
  /** The identity of the lease's holder, for the audit log. */
  readonly identity: string
  readonly serviceAccount?: string
  /** Adds to a refusal why the cluster is down or the lease has ended. It is set only for callers who sent the lease's own token. */
  readonly explain?: (refusal: Refusal) => Refusal
  /** Reports whether the lease's token has been replaced since. It too is set only for callers who sent that token. */
  readonly isReplaced?: () => boolean
}

export type Authorize = (route: ConnectRoute) => Promise<AuthorizedAccess>

interface AuthorizeDeps {
  readonly store: LeaseStore
  readonly tokens: ConnectTokens
  readonly access: LeaseAccess
  readonly accounts: ServiceAccounts
  readonly clock: Clock
  connect(leaseName: string, instanceName: string): Promise<Guest>
  /** Returns why the operator is not ready while its caches are still filling, and undefined afterwards. */
  notReady(): string | undefined
}

const WRONG_TOKEN =
  'the token is not valid for this lease: the lease has ended, its token was replaced, or the kubeconfig is not the one made for it. `kobe list` shows your leases, `kobe lease <pool>` gets a new cluster'

const wrongToken = (outcome: 'lease_not_found' | 'invalid_token'): ConnectError =>
  new ConnectError({ status: 401, message: WRONG_TOKEN, outcome })

const tryAgain = (why: string, reason: 'binding_resolution' | 'lease_lookup'): ConnectError =>
  new ConnectError({
    status: 503,
    message: `${why}; try again in a moment`,
    outcome: 'backend_error',
    reason,
    retryAfterSeconds: 1,
  })

/**
 * Returns the function that authorizes a proxy request. That function throws `ConnectError` to refuse the request, or
 * `KubeError` if it needs the host's API server and gets no answer.
 */
export function createAuthorize(deps: AuthorizeDeps): Authorize {
  const issuersOf = createIssuerIndex({
    ...deps,
    keyIds: async (lease) => deps.accounts.keyIds((await asAdministrator(deps, lease)).guest),
  })
  const revokedLease = createRevokedIndex(deps.store)
  return async ({ leaseName, token }) => {
    if (token === undefined) {
      const message = 'no bearer token in the request: use the kubeconfig that `kobe lease` wrote'
      throw new ConnectError({ status: 401, message, outcome: 'missing_token' })
    }
    const lease =
      leaseName === undefined
        ? (revokedLease(token) ?? (await findIssuer(deps, issuersOf, token)))
        : await deps.store.find(leaseName)
    if (lease === undefined) throw wrongToken('lease_not_found')
    return await admit(deps, lease, token)
  }
}

async function admit(deps: AuthorizeDeps, lease: ClusterLease, token: string): Promise<AuthorizedAccess> {
  const expected = await deps.tokens.find(lease)
  const ended = expected === undefined ? await revokedOn(deps, lease, token) : undefined
  if (ended !== undefined) throw new ConnectError(unusableRefusal(ended))
  if (!matchesSecret(token, expected) && !(await isNewToken(deps, lease, token)))
    return await asServiceAccount(deps, lease, token)
  const current = await deps.store.recheck(lease)
  if (usableUntil(current, deps.clock.now()) === undefined) throw new ConnectError(unusableRefusal(current))
  const access = await asAdministrator(deps, current)
  return {
    ...access,
    explain: (refusal) => withCause(deps, access.leaseName, refusal),
    isReplaced: () => deps.tokens.isReplaced(current, token),
  }
}

const LEASE_TOKEN = new RegExp(`^[0-9a-f]{${2 * TOKEN_BYTES}}$`)

/** Reports whether a token that the cache does not know is one that another replica has just given to the lease. */
const isNewToken = async ({ tokens, clock }: AuthorizeDeps, lease: ClusterLease, token: string): Promise<boolean> =>
  LEASE_TOKEN.test(token) &&
  usableUntil(lease, clock.now()) !== undefined &&
  matchesSecret(token, await tokens.reread(lease))

async function asAdministrator({ access, connect }: AuthorizeDeps, lease: ClusterLease): Promise<AuthorizedAccess> {
  const leaseName = lease.metadata.name
  const bound = await access.resolve(lease)
  if (!bound.ok) throw tryAgain(`the binding of ${leaseName} cannot be verified (${bound.code})`, 'binding_resolution')
  return {
    leaseName,
    guest: await connect(leaseName, bound.instance.metadata.name),
    identity: lease.spec.requester.identity,
  }
}

/**
 * Authorizes a request with a ServiceAccount token of the leased cluster. The token must pass a TokenReview before it
 * is forwarded, or a made-up token would reach a cluster that allows anonymous requests.
 */
async function asServiceAccount(deps: AuthorizeDeps, lease: ClusterLease, token: string): Promise<AuthorizedAccess> {
  if (keyIdOf(token) === undefined || usableUntil(lease, deps.clock.now()) === undefined)
    throw wrongToken('invalid_token')
  const admin = await asAdministrator(deps, lease)
  const serviceAccount = await deps.accounts.review(admin.guest, token)
  if (serviceAccount === undefined) throw wrongToken('invalid_token')
  return { ...admin, guest: withCallerToken(admin.guest, token), serviceAccount }
}

/**
 * Returns the lease whose cluster signed a ServiceAccount token. The cluster is found by the ID of its signing key, so
 * that the token is not sent to other tenants' clusters. If two clusters claim that key, the token is sent to neither.
 */
async function findIssuer(
  deps: AuthorizeDeps,
  issuersOf: (keyId: string) => Promise<Issuers>,
  token: string,
): Promise<ClusterLease | undefined> {
  if (deps.notReady() !== undefined) throw tryAgain('the operator is starting', 'lease_lookup')
  const keyId = keyIdOf(token)
  if (keyId === undefined) return undefined
  const { leases: issuers, complete } = await issuersOf(keyId)
  if (issuers.length === 0 && !complete)
    throw tryAgain('a leased cluster that may have issued the token does not answer', 'lease_lookup')
  return issuers.length === 1 ? issuers[0] : undefined
}

/** Returns the ended lease if `token` is the token that was revoked at its end, and otherwise undefined. */
async function revokedOn(deps: AuthorizeDeps, lease: ClusterLease, token: string): Promise<ClusterLease | undefined> {
  // A lease without the digest of a revoked token is read again from the API server, because the Secret cache may show
  // that the token was deleted before the lease cache shows the digest.
  const hasDigest = lease.metadata.annotations?.[Annotation.revokedToken] !== undefined
  const current = hasDigest ? lease : await deps.store.refresh(lease.metadata.name)
  return current !== undefined && isRevokedToken(current, token) ? current : undefined
}

function withCause({ store, clock }: AuthorizeDeps, leaseName: string, refusal: Refusal): Refusal {
  const lease = store.peek(leaseName)
  if (lease === undefined) return refusal
  if (usableUntil(lease, clock.now()) === undefined)
    return endedByOperator(lease) ? { ...refusal, status: 410, message: unusableRefusal(lease).message } : refusal
  const outage = refusal.status === 502 || refusal.status === 504 ? whyNotReady(lease) : undefined
  return outage === undefined ? refusal : { ...refusal, message: `${refusal.message} The ${outage.message}` }
}
