/** Single sign-on by the authorization code flow with PKCE. The browser visits the issuer; Kobe relays the requests for tokens. */
import type { Answer, Input } from '../client/operations.ts'
import { request } from './request.ts'

export type Tokens = Answer<'redeemOidcGrant'>

/** Kept in the tab while it is at the issuer. */
interface Attempt {
  readonly state: string
  readonly codeVerifier: string
  readonly redirectUri: string
  /** The fragment to return to. */
  readonly view: string
}

const STORAGE_KEY = 'kobe.login'

const base64url = (bytes: Uint8Array): string =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
const random = (): string => base64url(crypto.getRandomValues(new Uint8Array(32)))

/** The status is asked, because it answers without an error where there is no OIDC at all. */
export async function isLoginOffered(): Promise<boolean> {
  const { auth }: Answer<'getStatus'> = await (await request('getStatus', {})).json()
  return auth.methods.some(({ type }) => type === 'oidc') && (await request('getAuthDiscovery', {})).ok
}

/** Leaves the page for the issuer. */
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

/** Throws an error with a message for the user. */
export async function finishLogin(): Promise<Tokens> {
  const answer = new URLSearchParams(location.search)
  const attempt: Attempt | null = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null')
  sessionStorage.removeItem(STORAGE_KEY)
  history.replaceState(null, '', location.pathname)
  // Otherwise a link from somebody else could log this tab in as them.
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
