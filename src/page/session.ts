/** Who is logged in. The token is kept only as long as the tab, and there is no cookie that another site could make use of. */
import { signal } from '@preact/signals'
import { errorMessage } from '../base/error-message.ts'
import type { Answer, Input, OperationId } from '../client/operations.ts'
import { RequestError, request } from './request.ts'

type Session =
  | { readonly state: 'starting' }
  | { readonly state: 'out'; readonly why?: string | undefined }
  | { readonly state: 'in'; readonly identity: string }

export const session = signal<Session>({ state: 'starting' })

const STORAGE_KEY = 'kobe.session'
let token: string | undefined

/** Throws an error with a message for the user if Kobe does not accept the token. */
export async function logIn(given: string): Promise<void> {
  if (!/^[!-~]+$/.test(given)) throw new Error('A token has no spaces or special characters. Paste only the token.')
  const { auth }: Answer<'getStatus'> = await (await request('getStatus', {}, { token: given })).json()
  const identity = auth.sessions[0]?.identity
  if (identity === undefined) throw new Error('Kobe does not accept this token. Check it, or ask for a new one.')
  token = given
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ token, identity }))
  session.value = { state: 'in', identity }
}

export function logOut(why?: string): void {
  token = undefined
  sessionStorage.removeItem(STORAGE_KEY)
  session.value = { state: 'out', why }
}

/** Logs in by the link in the address, or continues the session of this tab. */
export async function resume(): Promise<void> {
  const code = /^#login=(.*)$/.exec(location.hash)?.[1]
  if (code === undefined) return restore()
  location.replace('#/pools')
  try {
    const redeemed: Answer<'redeemLoginLink'> = await (await request('redeemLoginLink', { body: { code } })).json()
    await logIn(redeemed.token)
  } catch (error) {
    restore(errorMessage(error))
  }
}

function restore(whyNot?: string): void {
  const stored: { token: string; identity: string } | null = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null')
  token = stored?.token
  session.value = stored === null ? { state: 'out', why: whyNot } : { state: 'in', identity: stored.identity }
}

function onRefused(): void {
  logOut('Kobe no longer accepts your token. Log in again.')
}

/** Sends a request in the user's name. */
export async function send<Id extends OperationId>(id: Id, input: Input<Id>, signal?: AbortSignal): Promise<Response> {
  const used = token
  try {
    return await request(id, input, { token: used, ...(signal && { signal }) })
  } catch (error) {
    if (error instanceof RequestError && error.status === 401 && used === token) onRefused()
    throw error
  }
}

export async function call<Id extends OperationId>(id: Id, input: Input<Id>): Promise<Answer<Id>> {
  const response = await send(id, input)
  return JSON.parse((await response.text()) || 'null')
}
