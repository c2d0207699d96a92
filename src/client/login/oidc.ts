/** Makes the client's requests to an OIDC issuer. The issuer's ID token serves as the bearer token for Kobe. */

import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import * as oidc from 'openid-client'
import { errorMessage } from '../../base/error-message.ts'
import { readBounded } from '../../net/bounded-read.ts'
import { isPrivateChannel } from '../../net/private-channel.ts'
import { KobeError } from '../errors.ts'
import { openRequest } from '../open-request.ts'
import { withLock, writePrivate } from '../save-file.ts'
import { notLoggedIn, type OidcLogin, readLogin } from './logins.ts'

type Issuer = Pick<OidcLogin, 'issuer' | 'clientId'>
export type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers

const TIMEOUT_SECONDS = 15
const RENEW_EARLY_MS = 30_000
const PUBLIC_CLIENT =
  'ask for a `clientId` that needs no secret; Google has none, and needs a broker such as Dex (see docs/reference/access.md)'

/**
 * Fetches the issuer's discovery document and runs `action` with the resulting configuration.
 * @throws KobeError with the code `refused` if the issuer rejects the login, or `unreachable` if a request fails.
 */
export async function withIssuer<T>(
  { issuer, clientId }: Issuer,
  action: (config: oidc.Configuration) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  try {
    // The library's https check is turned off, because `send` has its own, which allows plain http only on loopback.
    const options = { [oidc.customFetch]: send, execute: [oidc.allowInsecureRequests], timeout: TIMEOUT_SECONDS }
    return await action(await oidc.discovery(new URL(issuer), clientId, undefined, oidc.None(), options))
  } catch (error) {
    signal?.throwIfAborted()
    throw error instanceof KobeError ? error : failureOf(issuer, error)
  }
}

function failureOf(issuer: string, error: unknown): KobeError {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    const why = [error.error, error.error_description].filter(Boolean).join(': ')
    // Both patterns suggest that the issuer wants a client secret, which Kobe does not send. Google reports that as
    // `invalid_request`, so it is recognized by `client_secret` in the description.
    const fix = /invalid_client|client_secret/.test(why) ? PUBLIC_CLIENT : undefined
    return notLoggedIn(`${issuer} refused the login`, why, fix)
  }
  const cause = error instanceof Error ? error.cause : undefined
  const [why, fix] =
    cause instanceof Response
      ? [`the issuer answers with status ${cause.status}`, 'try again later, or ask whoever runs the issuer']
      : [
          errorMessage(cause instanceof Error ? cause : error),
          'check the network path to the issuer; a private CA belongs in the system store or in NODE_EXTRA_CA_CERTS',
        ]
  return new KobeError('unreachable', `cannot log in at ${issuer}`, {
    why,
    fix,
    // The request to Kobe has not been sent yet, so `connected: false` tells the retry logic that it is safe to repeat.
    cause: { connected: false },
  })
}

/** Sends the OIDC library's requests. It replaces `fetch`, which would ignore the proxy variables and the system's CAs. */
const send: oidc.CustomFetch = async (url, { method, headers, body, signal }) => {
  if (!isPrivateChannel(url)) throw new KobeError('config', `the issuer's address ${url} is not an https URL`)
  const request = await openRequest(new URL(url), { method, headers, signal }, undefined)
  const [response]: IncomingMessage[] = await once(request.end(body ? String(body) : undefined), 'response')
  const { statusCode: status = 500, headers: received = {} } = response ?? {}
  const content = response && (await readBounded(response, `the response of ${url}`)).toString()
  return new Response(content || null, { status, headers: { 'content-type': received['content-type'] ?? '' } })
}

/**
 * Builds the login to store from the issuer's tokens. The renewal time is computed from the token's lifetime instead of
 * its expiry, because this machine's clock may be wrong.
 */
export function loginOf({ issuer, clientId }: Issuer, tokens: Tokens, refreshToken?: string): OidcLogin {
  const idToken = tokens.id_token
  const claims = tokens.claims()
  if (idToken === undefined || claims === undefined) throw notLoggedIn(`${issuer} returned no ID token`)
  const lifetimeMs = (claims.exp - claims.iat) * 1000
  const renewAt = Date.now() + lifetimeMs - Math.min(RENEW_EARLY_MS, lifetimeMs / 2)
  return { method: 'oidc', issuer, clientId, idToken, refreshToken: tokens.refresh_token ?? refreshToken, renewAt }
}

/**
 * Renews the stored login with its refresh token. Many issuers end a session whose refresh token is used twice, so one
 * process renews under a file lock while the others wait and use its result.
 */
export function renewLogin(path: string, used: OidcLogin): Promise<OidcLogin> {
  return withLock(path, async () => {
    const stored = readLogin(path)
    if (stored?.method !== 'oidc') throw notLoggedIn('you have logged out')
    if (stored.renewAt !== used.renewAt && Date.now() < stored.renewAt) return stored
    const { refreshToken } = stored
    if (refreshToken === undefined) throw notLoggedIn('your login has expired', 'the issuer gave no refresh token')
    const tokens = await withIssuer(stored, (config) => oidc.refreshTokenGrant(config, refreshToken))
    const login = loginOf(stored, tokens, refreshToken)
    writePrivate(path, JSON.stringify(login))
    return login
  })
}

/** Revokes the login's refresh token. Returns false if there is no such token, or the issuer does not support revocation. */
export async function revokeLogin({ refreshToken, ...issuer }: OidcLogin): Promise<boolean> {
  if (refreshToken === undefined) return false
  return await withIssuer(issuer, async (config) => {
    if (config.serverMetadata().revocation_endpoint === undefined) return false
    await oidc.tokenRevocation(config, refreshToken, { token_type_hint: 'refresh_token' })
    return true
  })
}
