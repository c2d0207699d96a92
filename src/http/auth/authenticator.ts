/**
 * Authenticates requests against the cached AccessPolicies. Denies by default: a missing policy, verifier or matching rule
 * is a 401. Tries verifiers in the given order, policies by name and rules as written; the first policy that accepts the
 * credential and has a matching rule wins.
 */
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { type AuthMethod, type Principal, type Proof, principalOf } from '../../core/access/principal.ts'
import { ApiError } from '../errors.ts'
import type { Credential, CredentialVerifier } from './credential-verifier.ts'

interface PolicyNote {
  readonly reason: 'AuthMethodUnsupported' | 'CredentialMissing' | 'SpecIgnored'
  readonly message: string
}

interface AuthMethodView {
  readonly type: AuthMethod
  readonly policyName: string
}

export interface Authenticator {
  /** Throws `ApiError` `unauthorized`. */
  authenticate(credential: Credential | undefined): Promise<{ principal: Principal; method: AuthMethod }>
  /** The policies whose method is supported, by type and name. */
  methods(): AuthMethodView[]
  /** Policies that are unusable or have parts without effect, with the reason. */
  notes(): PolicyNote[]
}

interface AuthenticatorDeps {
  readonly verifiers: readonly CredentialVerifier[]
  policies(): readonly AccessPolicy[]
  onSuccess(provider: string, method: AuthMethod): void
  onFailure(reason: 'no_credential' | 'no_matching_policy' | 'no_matching_rule'): void
}

export function createAuthenticator(deps: AuthenticatorDeps): Authenticator {
  const sorted = (): AccessPolicy[] => [...deps.policies()].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
  const supported = new Set(deps.verifiers.map((verifier) => verifier.method))
  return {
    async authenticate(credential) {
      if (credential === undefined) return deny(deps, 'no_credential')
      let reason: 'no_matching_policy' | 'no_matching_rule' = 'no_matching_policy'
      for await (const proof of proofs(deps.verifiers, credential, sorted())) {
        const principal = principalOf(proof)
        if (principal !== undefined) {
          deps.onSuccess(principal.policyName, proof.method)
          return { principal, method: proof.method }
        }
        reason = 'no_matching_rule'
      }
      return deny(deps, reason, credential)
    },
    methods: () =>
      sorted()
        .flatMap((policy) => methodsOf(policy).map((type) => ({ type, policyName: nameOf(policy) })))
        .filter(({ type }) => supported.has(type))
        .sort((a, b) => (a.type === b.type ? 0 : a.type < b.type ? -1 : 1)),
    notes: () => sorted().flatMap((policy) => [...notesOf(policy, deps.verifiers), ...ignoredParts(policy, supported)]),
  }
}

/** Lazily yields one proof for each policy that accepts the credential. */
async function* proofs(
  verifiers: readonly CredentialVerifier[],
  credential: Credential,
  policies: readonly AccessPolicy[],
): AsyncIterable<Proof> {
  for (const verifier of verifiers) {
    let rest = policies.filter(({ spec }) => spec.auth[verifier.method] !== undefined)
    for (;;) {
      const proof = await verify(verifier, credential, rest)
      if (proof === undefined) break
      yield proof
      rest = rest.slice(rest.indexOf(proof.policy) + 1)
    }
  }
}

const verify = async (verifier: CredentialVerifier, credential: Credential, policies: readonly AccessPolicy[]) =>
  typeof credential === 'string' ? verifier.verify(credential, policies) : verifier.verifySigned?.(credential, policies)

function deny(
  deps: AuthenticatorDeps,
  reason: 'no_credential' | 'no_matching_policy' | 'no_matching_rule',
  credential?: Credential,
): never {
  deps.onFailure(reason)
  if (credential instanceof URLSearchParams)
    throw new ApiError('unauthorized', {
      detail: 'unable to verify the request: no AccessPolicy accepts its apikey and signature, or it has expired',
    })
  const detail =
    reason === 'no_credential'
      ? 'Send `Authorization: Bearer <token>`.'
      : 'No AccessPolicy accepts this credential. Ask for a token, or for a rule that covers you.'
  throw new ApiError('unauthorized', { detail, field: 'authorization' })
}

function methodsOf(policy: AccessPolicy): AuthMethod[] {
  const { auth } = policy.spec
  const all: readonly AuthMethod[] = ['cloudstack', 'oidc', 'serviceAccount', 'ssh', 'token']
  return all.filter((method) => auth[method] !== undefined)
}

function notesOf(policy: AccessPolicy, verifiers: readonly CredentialVerifier[]): PolicyNote[] {
  const methods = methodsOf(policy)
  const known = verifiers.filter(({ method }) => methods.includes(method))
  if (known.length === 0) {
    const wanted = methods.join(', ') || 'no method'
    const all = verifiers.map(({ method }) => method).join(', ')
    const message = `AccessPolicy ${nameOf(policy)} uses ${wanted}, but this operator supports only ${all}: nobody can authenticate through it`
    return [{ reason: 'AuthMethodUnsupported', message }]
  }
  return known.flatMap((verifier) => {
    const missing = verifier.missing?.(policy)
    if (missing === undefined) return []
    const message = `AccessPolicy ${nameOf(policy)}: ${missing}, so no ${verifier.method} is accepted`
    return [{ reason: 'CredentialMissing', message }]
  })
}

function ignoredParts(policy: AccessPolicy, supported: ReadonlySet<AuthMethod>): PolicyNote[] {
  const methods = methodsOf(policy)
  // A policy without any supported method has a note of its own.
  const unused = methods.some((method) => supported.has(method))
    ? methods.filter((method) => !supported.has(method))
    : []
  return [
    ...unused.map((method) => `spec.auth.${method} has no effect: this operator does not support that method`),
    ...policy.spec.rules.flatMap(({ sandbox }, index) =>
      sandbox === undefined ? [] : `spec.rules[${index}].sandbox has no effect: sandbox pools are not implemented`,
    ),
  ].map((part) => ({ reason: 'SpecIgnored', message: `AccessPolicy ${nameOf(policy)}: ${part}` }))
}

function nameOf(policy: AccessPolicy): string {
  return policy.metadata.name
}
