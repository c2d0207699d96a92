/**
 * Exchanges the refresh token of a kubeconfig's `auth-provider` for new tokens. As in kubectl, the new ID token is left to the API
 * server to judge. A library that validates it would discard the new refresh token too, after the issuer has cancelled the old one.
 */

import { errorMessage } from '../../base/error-message.ts'
import { parseJson } from '../../base/parse-json.ts'
import { isPrivateChannel } from '../../net/private-channel.ts'
import { environmentProxy, type RequestOptions, request, shownUrl } from '../../net/request.ts'
import { KubeconfigError } from './connection.ts'
import { type Fields, fieldsOf, text } from './kubeconfig-fields.ts'

const TIMEOUT_MS = 15_000
const MAX_RESPONSE_BYTES = 2 ** 20
const CHECK_ISSUER = 'check that the issuer works and can be reached; a private CA belongs in idp-certificate-authority'

/** Returns the JSON of the response, which has an `error` if the issuer refuses. @throws Error if the issuer does not work */
async function ask(url: string, options: Pick<RequestOptions, 'ca' | 'body' | 'headers'>): Promise<Fields> {
  if (!URL.canParse(url) || !isPrivateChannel(url)) throw new Error(`"${shownUrl(url)}" is not an https URL`)
  const limits = { signal: AbortSignal.timeout(TIMEOUT_MS), maxResponseBytes: MAX_RESPONSE_BYTES }
  const { status, text: body } = await request(url, { ...options, ...limits, proxy: environmentProxy(new URL(url)) })
  const answer = fieldsOf(parseJson(body))
  if (status === 200 || ([400, 401].includes(status) && text(answer, 'error'))) return answer
  throw new Error(`it answers with status ${status}`)
}

interface Client {
  readonly issuer: string
  readonly id: string
  readonly secret: string | undefined
  readonly ca: string | undefined
}

async function grant({ issuer, id, secret, ca }: Client, refreshToken: string): Promise<Fields> {
  const discovery = await ask(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`, { ca })
  const post = (form: Record<string, string>, headers: Record<string, string> = {}): Promise<Fields> =>
    ask(text(discovery, 'token_endpoint') ?? '', {
      ca,
      headers: { 'content-type': 'application/x-www-form-urlencoded', accept: 'application/json', ...headers },
      body: String(new URLSearchParams({ grant_type: 'refresh_token', refresh_token: refreshToken, ...form })),
    })
  if (secret === undefined) return await post({ client_id: id })
  const answer = await post({}, { authorization: `Basic ${btoa([id, secret].map(encodeURIComponent).join(':'))}` })
  // A kubeconfig does not say where the issuer expects the secret, so kubectl tries both places too.
  const mayWantForm = answer['error'] !== undefined && answer['error'] !== 'invalid_grant'
  return mayWantForm ? await post({ client_id: id, client_secret: secret }) : answer
}

/**
 * Returns the fields of `auth-provider.config` that have changed.
 * @throws KubeconfigError if the issuer cannot be reached, or refuses.
 */
export async function refreshTokens(config: Fields, ca: string | undefined): Promise<Fields> {
  const [refreshToken = '', issuer = '', id = ''] = ['refresh-token', 'idp-issuer-url', 'client-id'].map((name) => {
    if (text(config, name)) return text(config, name)
    throw new KubeconfigError(`kubeconfig: the ID token is no longer valid, and its auth-provider has no ${name}`)
  })
  const secret = text(config, 'client-secret')
  const failure = (why: string, fix?: string): KubeconfigError => {
    // Some issuers quote the request in their errors.
    const shown = why.replaceAll(refreshToken, '...').replaceAll(secret ?? refreshToken, '...')
    return new KubeconfigError(`kubeconfig: ${shownUrl(issuer)} has not renewed the ID token: ${shown}`, { fix })
  }
  const answer = await grant({ issuer, id, secret, ca }, refreshToken).catch((error: unknown) => {
    throw failure(errorMessage(error), CHECK_ISSUER)
  })
  if (answer['error'] !== undefined)
    throw failure([answer['error'], answer['error_description']].filter(Boolean).join(': '))
  return { 'id-token': text(answer, 'id_token') ?? '', 'refresh-token': text(answer, 'refresh_token') ?? refreshToken }
}
