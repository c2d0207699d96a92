/**
 * Authenticates requests against the cached AccessPolicies. A request gets a 401 unless a policy accepts its credential
 * and has a rule that matches it. Verifiers are tried in the given order, policies by name, and rules as written. The
 * first match wins.
 */

import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import {
  type AuthMethod,
  MANY_HOLDERS,
  type Principal,
  principalOf,
  type VerifiedCredential,
  whyNoPrincipal,
} from '../../core/access/principal.ts'
import type { GivesRoot } from '../../core/access/rule.ts'
import type { LoginLinks } from '../deps.ts'
import { ApiError } from '../errors.ts'
import { bearerOf, type Credential, type CredentialVerifier, type PolicyNote } from './credential-verifier.ts'
import { refuse } from './refusal.ts'

interface AuthMethodView {
  readonly type: AuthMethod
  readonly policyName: string
}

export interface Authenticator {
  /**
   * Returns the caller whom the credential identifies, and the authentication method that accepted it.
   * @throws ApiError `unauthorized` if the credential is refused, or another ApiError if it cannot be checked now.
   */
  authenticate(credential: Credential): Promise<{ principal: Principal; method: AuthMethod }>
  /** Returns the authentication methods of all policies, sorted by type and then by policy name. */
  methods(): AuthMethodView[]
  /** Returns warnings about the policies that are unusable, are too open, or have fields without effect. */
  notes(): PolicyNote[]
}

interface AuthenticatorDeps {
  readonly verifiers: readonly CredentialVerifier[]
  /** Returns all AccessPolicies, sorted by name. */
  policies(): readonly AccessPolicy[]
  readonly givesRoot?: GivesRoot
  readonly loginLinks?: Pick<LoginLinks, 'tokenOf'> | undefined
  onSuccess(provider: string, method: AuthMethod): void
  onFailure(refusal: string): void
}

export function createAuthenticator({
  verifiers,
  policies,
  givesRoot,
  loginLinks,
  onSuccess,
  onFailure,
}: AuthenticatorDeps): Authenticator {
  const verifiersOf = ({ spec }: AccessPolicy) => verifiers.filter(({ method }) => spec.auth[method] !== undefined)
  return {
    async authenticate(credential) {
      try {
        const accepted = proofs(
          verifiers,
          { credential, authorization: authorizationOf(credential, loginLinks) },
          policies(),
        )
        const session = await firstWithRule(accepted, credential, givesRoot)
        onSuccess(session.principal.policyName, session.method)
        return session
      } catch (error) {
        if (error instanceof ApiError && error.details.refusal !== undefined) onFailure(error.details.refusal)
        throw error
      }
    },
    methods: () =>
      policies()
        .flatMap((policy) =>
          verifiersOf(policy).map(({ method }) => ({ type: method, policyName: policy.metadata.name })),
        )
        .sort((a, b) => (a.type === b.type ? 0 : a.type < b.type ? -1 : 1)),
    notes: () =>
      policies().flatMap((policy) =>
        notesOf(policy, verifiers).map(({ reason, message }) => ({
          reason,
          message: `AccessPolicy ${policy.metadata.name}: ${message}`,
        })),
      ),
  }
}

async function firstWithRule(
  accepted: AsyncIterable<VerifiedCredential>,
  credential: Credential,
  givesRoot: GivesRoot | undefined,
) {
  let withoutRule: VerifiedCredential | undefined
  try {
    for await (const verified of accepted) {
      const principal = principalOf(verified, givesRoot)
      if (principal !== undefined) return { principal, method: verified.method }
      withoutRule ??= verified
    }
  } catch (error) {
    // If an earlier policy accepted the credential but had no matching rule, the caller is told that. A later policy's
    // 401, such as for another audience, is dropped because it would explain less.
    if (withoutRule === undefined || !(error instanceof ApiError) || error.status !== 401) throw error
  }
  throw denial(credential, withoutRule)
}

/** Returns the `Authorization` header to verify, in which the session token of a login link is replaced by the token that made the link. */
function authorizationOf(credential: Credential, links: AuthenticatorDeps['loginLinks']): string | undefined {
  if (credential instanceof URLSearchParams) return undefined
  const { authorization } = credential.headers
  const token = links?.tokenOf(bearerOf(authorization) ?? '')
  return token === undefined ? authorization : `Bearer ${token}`
}

interface Presented {
  readonly credential: Credential
  readonly authorization: string | undefined
}

/** Lazily yields one verified credential for each policy that accepts the credential. */
async function* proofs(
  verifiers: readonly CredentialVerifier[],
  presented: Presented,
  policies: readonly AccessPolicy[],
): AsyncIterable<VerifiedCredential> {
  for (const verifier of verifiers) {
    let rest = policies.filter(({ spec }) => spec.auth[verifier.method] !== undefined)
    for (;;) {
      const verified = await verify(verifier, presented, rest)
      if (verified === undefined) break
      yield verified
      rest = rest.slice(rest.indexOf(verified.policy) + 1)
    }
  }
}

async function verify(
  verifier: CredentialVerifier,
  { credential, authorization }: Presented,
  policies: readonly AccessPolicy[],
) {
  if (credential instanceof URLSearchParams) return verifier.verifySigned?.(credential, policies)
  return authorization === undefined ? undefined : await verifier.verify(authorization, policies, credential)
}

function denial(credential: Credential, withoutRule: VerifiedCredential | undefined): ApiError {
  const refusal = withoutRule === undefined ? 'no_matching_policy' : 'no_matching_rule'
  if (credential instanceof URLSearchParams) {
    const detail = 'unable to verify the request: no AccessPolicy accepts its apikey and signature, or it has expired'
    return new ApiError('unauthorized', { detail, refusal })
  }
  if (credential.headers.authorization === undefined)
    return refuse('no_credential', 'Send `Authorization: Bearer <token>`.')
  if (withoutRule === undefined || !MANY_HOLDERS.has(withoutRule.method))
    return refuse(refusal, 'No AccessPolicy accepts this credential. Ask for a token, or for a rule that covers you.')
  return refuse(
    refusal,
    `The credential of ${String(withoutRule.claims['sub']).slice(0, 80)} is valid, but no rule matches it: ${whyNoPrincipal(withoutRule)}. Have the issuer send that claim as Kobe expects it, or ask for a rule that covers you.`,
    withoutRule.policy.metadata.name,
  )
}

export function notesOf(policy: AccessPolicy, all: readonly Omit<CredentialVerifier, 'verify'>[]): PolicyNote[] {
  const verifiers = all.filter(({ method }) => policy.spec.auth[method] !== undefined)
  const missing = verifiers.flatMap((verifier): PolicyNote[] => {
    const lack = verifier.missing?.(policy)
    return lack ? [{ reason: 'CredentialMissing', message: `${lack}, so no ${verifier.method} is accepted` }] : []
  })
  const sandboxes = policy.spec.rules.flatMap(({ sandbox }, index): PolicyNote[] => {
    const message = `spec.rules[${index}].sandbox has no effect: sandbox pools are not implemented`
    return sandbox === undefined ? [] : [{ reason: 'SpecIgnored', message }]
  })
  return [...missing, ...verifiers.flatMap((verifier) => verifier.notes?.(policy) ?? []), ...sandboxes]
}
