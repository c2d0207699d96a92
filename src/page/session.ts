/**
 * Tracks who is logged in. The token is kept in sessionStorage, so it lasts only as long as the tab. There is no cookie
 * that another site could exploit.
 */
import { signal } from '@preact/signals'
import { errorMessage } from '../base/error-message.ts'
import type { Answer, Input, OperationId } from '../client/operations.ts'
import { finishLogin, isBackFromIssuer, redeem } from './oidc-login.ts'
import { RequestError, request } from './request.ts'

type Session =
  | { readonly state: 'starting' }
  | { readonly state: 'out'; readonly why?: string | undefined }
  | { readonly state: 'in'; readonly identity: string }

export const session = signal<Session>({ state: 'starting' })

const STORAGE_KEY = 'kobe.session'
let token: string | undefined
/** The OIDC refresh token, which exists only after a single sign-on. */
let refreshToken: string | undefined
/** Whether the token comes from a login link. The user has never seen such a token, so no message may blame it. */
let isFromLink = false
let renewal: Promise<void> | undefined

/** Starts a session with a bearer token. Throws an error with a message for the user if Kobe does not accept the token. */
export async function logIn(given: string, renewWith?: string, fromLink = false): Promise<void> {
  if (!/^[!-~]+$/.test(given)) throw new Error('A token has no spaces or special characters. Paste only the token.')
  const { auth }: Answer<'getStatus'> = await (await request('getStatus', {}, { token: given })).json()
  const identity = auth.sessions[0]?.identity
  if (identity === undefined) throw new Error('Kobe does not accept this token. Check it, or ask for a new one.')
  isFromLink = fromLink
  keep(given, renewWith, identity)
  session.value = { state: 'in', identity }
}

function keep(bearer: string, renewWith: string | undefined, identity: string): void {
  token = bearer
  refreshToken = renewWith
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ token, refreshToken, identity, isFromLink }))
}

/** Ends the session. The tab forgets its tokens at once, without waiting for the issuer to revoke the refresh token. */
export function logOut(why?: string): void {
  revoke(refreshToken)
  token = undefined
  refreshToken = undefined
  sessionStorage.removeItem(STORAGE_KEY)
  session.value = { state: 'out', why }
}

function revoke(used: string | undefined): void {
  if (used === undefined) return
  request('revokeOidcToken', { body: { refreshToken: used } }).catch((error: unknown) => {
    const warning = `You are logged out, but the issuer did not revoke your refresh token. ${errorMessage(error)}`
    if (session.value.state === 'out') session.value = { state: 'out', why: session.value.why ?? warning }
  })
}

/** Logs in with the login link or the OIDC redirect in the URL. If the URL has neither, it restores this tab's stored session. */
export async function resume(): Promise<void> {
  if (isBackFromIssuer()) return await logInByIssuer().catch((error) => restore(errorMessage(error)))
  const code = /^#login=(.*)$/.exec(location.hash)?.[1]
  if (code === undefined) return restore()
  location.replace('#/pools')
  try {
    const redeemed: Answer<'redeemLoginLink'> = await (await request('redeemLoginLink', { body: { code } })).json()
    await logIn(redeemed.token, undefined, true)
  } catch (error) {
    restore(errorMessage(error))
  }
}

async function logInByIssuer(): Promise<void> {
  const tokens = await finishLogin()
  // `listPools` is called first, because its error says why a token is refused. The `getStatus` call in `logIn` would not.
  await request('listPools', {}, { token: tokens.idToken })
  await logIn(tokens.idToken, tokens.refreshToken)
}

function restore(whyNot?: string): void {
  const stored: { token: string; refreshToken?: string; identity: string; isFromLink?: boolean } | null = JSON.parse(
    sessionStorage.getItem(STORAGE_KEY) ?? 'null',
  )
  token = stored?.token
  refreshToken = stored?.refreshToken
  isFromLink = stored?.isFromLink === true
  session.value = stored === null ? { state: 'out', why: whyNot } : { state: 'in', identity: stored.identity }
}

/**
 * Renews the ID token with the refresh token. If the issuer refuses, the old token stays and the caller logs out. If
 * the issuer does not answer, this throws and the session continues.
 */
async function renew(): Promise<void> {
  const used = refreshToken
  if (used === undefined) return
  try {
    const tokens = await redeem({ refreshToken: used })
    const now = session.value
    if (now.state === 'in' && used === refreshToken) keep(tokens.idToken, tokens.refreshToken ?? used, now.identity)
    else revoke(tokens.refreshToken)
  } catch (error) {
    if (!(error instanceof RequestError && [400, 404].includes(error.status ?? 0))) throw error
  }
}

const whyRefused = (): string =>
  isFromLink
    ? 'A login from a link lasts only until Kobe stops, and yours has ended. Run `kobe open` for a new link.'
    : 'Kobe no longer accepts your token. Log in again.'

/** Sends a request with the user's token. After a 401 it renews the token and retries once, or else logs out. */
export async function send<Id extends OperationId>(
  id: Id,
  input: Input<Id>,
  signal?: AbortSignal,
  mayRenew = refreshToken !== undefined,
): Promise<Response> {
  const used = token
  try {
    return await request(id, input, { token: used, ...(signal && { signal }) })
  } catch (error) {
    if (!(error instanceof RequestError && error.status === 401)) throw error
    if (mayRenew && (await isRenewedSince(used))) return await send(id, input, signal, false)
    if (used === token) logOut(whyRefused())
    throw error
  }
}

/**
 * Reports whether there is a newer token than `used`, and tries a renewal first if there is not. Concurrent requests
 * share one renewal, because a refresh token may work only once.
 */
async function isRenewedSince(used: string | undefined): Promise<boolean> {
  if (used === token) {
    renewal ??= renew().finally(() => {
      renewal = undefined
    })
    await renewal
  }
  return token !== undefined && token !== used
}

export async function call<Id extends OperationId>(id: Id, input: Input<Id>): Promise<Answer<Id>> {
  const response = await send(id, input)
  return JSON.parse((await response.text()) || 'null')
}
