/**
 * Implements single sign-on with the OIDC authorization code flow and PKCE. The browser visits the issuer, and Kobe's
 * server relays the token requests.
 */
import type { Answer, Input } from '../client/operations.ts'
import { request } from './request.ts'

export type Tokens = Answer<'redeemOidcGrant'>

/** A login in progress. It is kept in sessionStorage while the tab shows the issuer's pages. */
interface Attempt {
  readonly state: string
  readonly codeVerifier: string
  readonly redirectUri: string
  /** The URL fragment of the view to return to after the login. */
  readonly view: string
}

const STORAGE_KEY = 'kobe.login'

const base64url = (bytes: Uint8Array): string =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
const random = (): string => base64url(crypto.getRandomValues(new Uint8Array(32)))

/** Reports whether the server offers single sign-on. It asks `getStatus` first, because that succeeds even on a server without OIDC. */
export async function isLoginOffered(): Promise<boolean> {
  const { auth }: Answer<'getStatus'> = await (await request('getStatus', {})).json()
  return auth.methods.some(({ type }) => type === 'oidc') && (await request('getAuthDiscovery', {})).ok
}

/** Starts the login by navigating to the issuer. */
export async function beginLogin(): Promise<void> {
  if (!isSecureContext) throw new Error('Single sign-on needs https. Open the https address of Kobe.')
  const login: Answer<'getOidcAuthorization'> = await (await request('getOidcAuthorization', {})).json()
  const redirectUri = location.origin + location.pathname
  const attempt: Attempt = { state: random(), codeVerifier: random(), redirectUri, view: location.hash }
  const challenge = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(attempt.codeVerifier))
  const parameters = {
    response_type: 'code',
    client_id: login.clientId,
    redirect_uri: redirectUri,
    scope: login.scopes.join(' '),
    state: attempt.state,
    code_challenge: base64url(new Uint8Array(challenge)),
    code_challenge_method: 'S256',
    ...(login.audience && { audience: login.audience }),
  }
  const url = new URL(login.authorizationEndpoint)
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value)
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify(attempt))
  location.assign(url)
}

export const isBackFromIssuer = (): boolean => new URLSearchParams(location.search).has('state')

/** Completes the login after the issuer has redirected back, and returns the tokens. Its errors have a message for the user. */
export async function finishLogin(): Promise<Tokens> {
  const answer = new URLSearchParams(location.search)
  const attempt: Attempt | null = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null')
  sessionStorage.removeItem(STORAGE_KEY)
  history.replaceState(null, '', location.pathname)
  // The state must match this tab's attempt. Otherwise an attacker could send a link that logs the tab in to the attacker's account.
  if (attempt?.state !== answer.get('state')) throw new Error('This login was not begun in this tab. Log in again.')
  const { codeVerifier, redirectUri, view } = attempt
  if (view !== '') location.replace(view)
  const code = answer.get('code')
  if (code === null)
    throw new Error(`The issuer refused the login: ${answer.get('error_description') ?? answer.get('error')}`)
  return await redeem({ code, codeVerifier, redirectUri })
}

export const redeem = async (body: Input<'redeemOidcGrant'>['body']): Promise<Tokens> =>
  await (await request('redeemOidcGrant', { body })).json()
