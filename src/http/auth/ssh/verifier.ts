/**
 * Implements `auth.ssh` of an AccessPolicy: the caller signs each request with an SSH key. Kobe checks the key, the
 * time and the signature before it records the nonce, so only the holder of an authorized key can cause a write to the
 * API server. When a waiting request or an event stream is authenticated again later, its time, signature and nonce are
 * not checked again.
 */
import type { FastifyRequest } from 'fastify'
import type { AccessPolicy } from '../../../api/v1alpha1/access-policy.ts'
import { isIdentityWhole, renderIdentity } from '../../../core/access/identity.ts'
import { isSignatureScheme, isSignedBy, parseSignature, type SignatureHeader } from '../../../net/ssh-signature.ts'
import { DEFAULT_LIMITS, type HttpDeps } from '../../deps.ts'
import { announcesBody } from '../../server/announces-body.ts'
import type { CredentialVerifier, PolicyNote } from '../credential-verifier.ts'
import { refuse } from '../refusal.ts'
import { createBodyReader } from './early-body.ts'
import { type AuthorizedKey, keysOf } from './keys.ts'
import { createNonces } from './nonces.ts'

const OLDEST_SECONDS = 30
const AHEAD_SECONDS = 5
/** The routes whose body may be unsigned, because the published client signs these two requests as if they had no body. */
const UNSIGNED_BODIES: ReadonlySet<string> = new Set(['POST /v1/leases', 'PATCH /v1/leases/:id'])

/** Creates the verifier for SSH-signed requests. A signature must name the operator's namespace as its audience. */
export function createSshVerifier(deps: HttpDeps, allPolicies: () => readonly AccessPolicy[]): CredentialVerifier {
  const readBody = createBodyReader({ ...DEFAULT_LIMITS, ...deps.limits })
  const takeNonce = createNonces(deps)
  /** The requests whose signature has been accepted. The value is false if the request has a body that the signature does not cover. */
  const passed = new WeakMap<FastifyRequest, boolean>()

  const check = async (request: FastifyRequest, header: SignatureHeader, { key }: AuthorizedKey): Promise<boolean> => {
    const { fingerprint, timestamp, nonce, signature } = header
    requireFresh(Number(timestamp), deps.clock.now())
    const signed = { audience: deps.namespace, timestamp, nonce, method: request.method, path: request.url }
    const hasBody = announcesBody(request.headers)
    const isWithoutBody = isSignedBy(key, signed, signature)
    if (!isWithoutBody && !(hasBody && isSignedBy(key, { ...signed, body: await readBody(request) }, signature))) {
      const detail = `It must cover the method, path, query and body as they reach Kobe, for the audience ${deps.namespace}.`
      throw refuse('signature_wrong', detail)
    }
    const owners = allPolicies().filter((policy) => keyIn(policy, fingerprint) !== undefined)
    if (!(await takeNonce({ fingerprint, nonce, signedAt: Number(timestamp), owners })))
      throw refuse('signature_replayed', `Sign every request with a new nonce, also a repeated one (${fingerprint}).`)
    return !(hasBody && isWithoutBody)
  }

  return {
    method: 'ssh',
    async verify(authorization, policies, request) {
      if (!isSignatureScheme(authorization)) return undefined
      const header = parseSignature(authorization)
      if (header === undefined)
        throw refuse('signature_malformed', 'The header needs `fingerprint`, `timestamp`, `nonce` and `signature`.')
      const { policy, key } = authorize(header.fingerprint, policies, allPolicies())
      const isCovered = passed.get(request) ?? (await check(request, header, key))
      passed.set(request, isCovered)
      if (!isCovered) requireUnsignedAllowed(request, policy)
      return { policy, method: 'ssh', claims: claimsOf(key) }
    },
    notes: sshNotes,
  }
}

const claimsOf = ({ fingerprint, comment }: AuthorizedKey) => ({
  sub: fingerprint,
  fingerprint,
  ...(comment !== '' && { comment }),
})

export function sshNotes({ spec: { auth, identity } }: AccessPolicy): PolicyNote[] {
  if (auth.ssh === undefined) return []
  const { authorized, revoked, problems } = keysOf(auth.ssh)
  const keys = [...authorized.values()].filter(({ fingerprint }) => !revoked.has(fingerprint)).map(claimsOf)
  const notes = problems.map((message): PolicyNote => ({ reason: 'SpecIgnored', message }))
  const byIdentity = Map.groupBy(keys, (key) =>
    isIdentityWhole(identity, key) ? renderIdentity(identity, key) : undefined,
  )
  for (const [name, sharing] of byIdentity) {
    const list = sharing.map(({ fingerprint }) => fingerprint).join(', ')
    if (name === undefined)
      notes.push({
        reason: 'SpecIgnored',
        message: `SSH keys that lack a part of the identity ${identity} are refused: ${list}`,
      })
    else if (sharing.length > 1)
      notes.push({
        reason: 'SharedIdentity',
        message: `the SSH keys ${list} are all ${name}, so each can use and end the leases of the others`,
      })
  }
  return notes
}

const keyIn = ({ spec: { auth } }: AccessPolicy, fingerprint: string): AuthorizedKey | undefined =>
  auth.ssh && keysOf(auth.ssh).authorized.get(fingerprint)

/** Returns the first policy that lists the fingerprint, with the key. A key that any policy revokes is refused for all policies. */
function authorize(fingerprint: string, policies: readonly AccessPolicy[], all: readonly AccessPolicy[]) {
  if (all.some(({ spec: { auth } }) => auth.ssh && keysOf(auth.ssh).revoked.has(fingerprint)))
    throw refuse('signature_key_revoked', `An AccessPolicy revokes ${fingerprint}. Use another key.`)
  for (const policy of policies) {
    const key = keyIn(policy, fingerprint)
    if (key !== undefined) return { policy, key }
  }
  throw refuse('signature_key_unknown', `No AccessPolicy lists ${fingerprint}. Ask to have its public key added.`)
}

function requireFresh(signedAt: number, now: number): void {
  const age = Math.floor(now / 1000) - signedAt
  if (age <= OLDEST_SECONDS && -age <= AHEAD_SECONDS) return
  const when = age > 0 ? `${age} s old` : `${-age} s in the future`
  throw refuse('signature_stale', `It is ${when}. Compare the clocks of your machine and of Kobe.`)
}

function requireUnsignedAllowed({ method, routeOptions }: FastifyRequest, { spec }: AccessPolicy): void {
  if (UNSIGNED_BODIES.has(`${method} ${routeOptions.url}`) && spec.auth.ssh?.requireSignedBody !== true) return
  throw refuse('signature_body_unsigned', 'Use a client that signs the SHA-256 of the body.')
}
