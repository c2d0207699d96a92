/** Implements the two interactive OIDC logins: the authorization code flow with PKCE, and the device code flow. */
import { once } from 'node:events'
import * as oidc from 'openid-client'
import { errorMessage } from '../../../base/error-message.ts'
import { type Answer, createApi } from '../../../client/api.ts'
import { ignoreError, isNotFound, KobeError } from '../../../client/errors.ts'
import { notLoggedIn, type OidcLogin } from '../../../client/login/logins.ts'
import { loginOf, withIssuer } from '../../../client/login/oidc.ts'
import type { ApiTarget } from '../../../client/transport.ts'
import type { CommandContext } from '../../define-command.ts'
import { openBrowser } from './open-browser.ts'

type Offer = Answer<'getAuthDiscovery'>

/**
 * The redirect URI of the browser login. The separately published Kobe CLI uses the same URI, so one client
 * registration at the issuer serves both CLIs.
 */
const REDIRECT = new URL('http://localhost:8329/callback')
const PATIENCE_MS = 600_000

export async function discoverLogin(target: ApiTarget, signal: AbortSignal): Promise<Offer> {
  const offer = await createApi(target).call('getAuthDiscovery', {}, { signal }).catch(ignoreError(isNotFound))
  if (offer !== undefined) return offer
  const fix = 'use `kobe login --ssh` or a token, or ask for an AccessPolicy with `auth.oidc.clientId`'
  throw notLoggedIn(`${target.endpoint} offers no OIDC login`, undefined, fix)
}

const parametersOf = ({ scopes, audience }: Offer) => ({ scope: scopes.join(' '), ...(audience && { audience }) })

const challengeOf = async (verifier: string) => ({
  code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
  code_challenge_method: 'S256',
})

const timedOut = (): KobeError =>
  new KobeError('timeout', 'the login was not completed in time', { fix: 'run `kobe login` again' })

export function onDevice({ output, signal }: CommandContext, offer: Offer): Promise<OidcLogin> {
  const logIn = async (config: oidc.Configuration) => {
    if (config.serverMetadata().device_authorization_endpoint === undefined)
      throw notLoggedIn(`${offer.issuer} offers no device login`, undefined, 'run `kobe login` without --device')
    // PKCE is sent in the device flow too, because Keycloak requires it there if the OIDC client is configured for
    // PKCE. An issuer that does not know these parameters must ignore them.
    const verifier = oidc.randomPKCECodeVerifier()
    const parameters = { ...parametersOf(offer), ...(await challengeOf(verifier)) }
    const device = await oidc.initiateDeviceAuthorization(config, parameters)
    output.note([
      `Open this address in a browser, and enter or confirm the code ${device.user_code}:`,
      `  ${device.verification_uri_complete ?? device.verification_uri}`,
    ])
    const expiry = AbortSignal.timeout(device.expires_in * 1000)
    const options = { signal: AbortSignal.any([signal, expiry]) }
    const tokens = oidc.pollDeviceAuthorizationGrant(config, device, { code_verifier: verifier }, options)
    return loginOf(offer, await tokens.catch((error: unknown) => Promise.reject(expiry.aborted ? timedOut() : error)))
  }
  return withIssuer(offer, logIn, signal)
}

export function inBrowser({ output, signal, env }: CommandContext, offer: Offer): Promise<OidcLogin> {
  const logIn = async (config: oidc.Configuration) => {
    const verifier = oidc.randomPKCECodeVerifier()
    const state = oidc.randomState()
    const nonce = oidc.randomNonce()
    const url = oidc.buildAuthorizationUrl(config, {
      ...parametersOf(offer),
      redirect_uri: REDIRECT.href,
      ...(await challengeOf(verifier)),
      state,
      nonce,
    })
    const callback = await awaitRedirect(state, signal, () => {
      output.note(['Log in with your browser. If none opens, use `kobe login --device`, or open:', `  ${url.href}`])
      if (/^https?:$/.test(url.protocol)) openBrowser(url.href, env)
    })
    const checks = { pkceCodeVerifier: verifier, expectedState: state, expectedNonce: nonce }
    return loginOf(offer, await oidc.authorizationCodeGrant(config, callback, checks))
  }
  return withIssuer(offer, logIn, signal)
}

/**
 * Listens on localhost for the issuer's redirect, and returns its URL. Requests without this login's `state` are
 * ignored, so that another web page cannot end the login.
 */
async function awaitRedirect(state: string, signal: AbortSignal, onListening: () => void): Promise<URL> {
  // `node:http` is loaded without `import`, because an import triggers its lazy `WebSocket` getter, which loads all of undici.
  const server = process.getBuiltinModule('node:http').createServer((request, response) => {
    const url = URL.canParse(request.url ?? '', REDIRECT.href) ? new URL(request.url ?? '', REDIRECT) : REDIRECT
    const isOurs = url.pathname === REDIRECT.pathname && url.searchParams.get('state') === state
    response.writeHead(isOurs ? 200 : 404, { 'content-type': 'text/plain', connection: 'close' })
    if (isOurs)
      response.end('You can close this page and return to your terminal.\n', () => server.emit('redirect', url))
    else response.end('This is not the login that kobe waits for.\n')
  })
  await once(server.listen(Number(REDIRECT.port), '127.0.0.1'), 'listening').catch((cause: unknown) => {
    const fix = 'end the other login or program that uses the port, or run `kobe login --device`'
    throw new KobeError('config', `cannot receive the login at ${REDIRECT.href}`, { why: errorMessage(cause), fix })
  })
  const timer = setTimeout(() => server.emit('error', timedOut()), PATIENCE_MS)
  try {
    onListening()
    return (await once(server, 'redirect', { signal }))[0]
  } finally {
    clearTimeout(timer)
    server.close().closeAllConnections()
  }
}
