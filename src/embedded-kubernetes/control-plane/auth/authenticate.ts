/** Authenticates a request by its client certificate, or else by its bearer token. */

import { hash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { TLSSocket } from 'node:tls'
import type { TokenRecord } from '../options.ts'
import { webSocketToken } from '../server/websocket.ts'
import type { TokenService } from '../tokens/token-service.ts'
import { NOT_A_TOKEN, type TokenVerdict } from '../tokens/verdict.ts'
import { ANONYMOUS, AUTHENTICATED_GROUP, type UserInfo } from './user.ts'

export interface Authenticator {
  /**
   * Returns the user of a request: `ANONYMOUS` if there are no credentials, and undefined if they are invalid. Returns
   * a promise only for a JWT that is not in the cache of verified ServiceAccount tokens.
   */
  ofRequest(request: IncomingMessage): UserInfo | undefined | Promise<UserInfo | undefined>
  /** Returns the user of a bearer token that is valid for at least one of the audiences. */
  ofToken(token: string, audiences: readonly string[]): TokenVerdict | Promise<TokenVerdict>
}

export function createAuthenticator(tokens: readonly TokenRecord[], accounts: TokenService): Authenticator {
  const known = tokens.map(({ token, user, groups }) => ({
    digest: digestOf(token),
    user: { name: user, groups: [...new Set([...groups, AUTHENTICATED_GROUP])] },
  }))
  const ofToken: Authenticator['ofToken'] = (token, audiences) => {
    const user = findToken(known, token)
    if (user !== undefined) return forAudiences(user, audiences, accounts.issuer)
    return isJwt(token) ? accounts.verify(token, audiences) : NOT_A_TOKEN
  }
  return {
    ofToken,
    ofRequest: (request) => {
      const certified = userOfCertificate(request)
      const token = bearerToken(request) ?? webSocketToken(request)
      if (token === undefined || (certified !== undefined && certified !== ANONYMOUS)) return certified
      const verdict = ofToken(token, [accounts.issuer])
      return verdict instanceof Promise ? verdict.then(({ user }) => user) : verdict.user
    },
  }
}

/** Returns the bearer token in the Authorization header, or undefined if the header is missing or has another scheme. */
function bearerToken({ headers }: IncomingMessage): string | undefined {
  const { authorization } = headers
  return authorization === undefined ? undefined : /^bearer +(\S+)/i.exec(authorization)?.[1]
}

/** Accepts the user of a static token only if the wanted audiences include this server's own, which is its issuer. */
function forAudiences(user: UserInfo, wanted: readonly string[], issuer: string): TokenVerdict {
  const audiences = wanted.filter((audience) => audience === issuer)
  return audiences.length === 0 ? NOT_A_TOKEN : { user, audiences }
}

function isJwt(token: string): boolean {
  return /^[\w-]+\.[\w-]+\.[\w-]+$/.test(token)
}

interface KnownToken {
  readonly digest: Buffer
  readonly user: UserInfo
}

/**
 * Returns the user of a static token. It compares the digests of all known tokens in constant time, so that the
 * response time does not help to guess a token.
 */
function findToken(known: readonly KnownToken[], token: string): UserInfo | undefined {
  const digest = digestOf(token)
  let found: UserInfo | undefined
  for (const candidate of known) {
    if (timingSafeEqual(candidate.digest, digest)) found = candidate.user
  }
  return found
}

function digestOf(token: string): Buffer {
  return hash('sha256', token, 'buffer')
}

const certificateUsers = new WeakMap<TLSSocket, UserInfo | 'invalid'>()

function userOfCertificate(request: IncomingMessage): UserInfo | undefined {
  const { socket } = request
  if (!(socket instanceof TLSSocket)) return ANONYMOUS
  const user = certificateUsers.getOrInsertComputed(socket, () => readCertificate(socket))
  return user === 'invalid' ? undefined : user
}

function readCertificate(socket: TLSSocket): UserInfo | 'invalid' {
  const certificate = socket.getPeerCertificate()
  if (certificate === undefined || Object.keys(certificate).length === 0) return ANONYMOUS
  if (!socket.authorized) return 'invalid'
  const { CN: name, O: organisations } = certificate.subject as { CN?: string | string[]; O?: string | string[] }
  const user = [name ?? []].flat()[0]
  if (user === undefined) return 'invalid'
  return {
    name: user,
    groups: [...[organisations ?? []].flat(), AUTHENTICATED_GROUP],
    extra: { 'authentication.kubernetes.io/credential-id': [`X509SHA256=${fingerprint(certificate.fingerprint256)}`] },
  }
}

function fingerprint(text: string): string {
  return text.replaceAll(':', '').toLowerCase()
}
