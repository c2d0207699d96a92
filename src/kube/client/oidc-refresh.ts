/** Exchanges the refresh token of a kubeconfig's `auth-provider` for new tokens. The module is loaded only when one is needed. */

import * as oidc from 'openid-client'
import { errorMessage } from '../../base/error-message.ts'
import { isPrivateChannel } from '../../net/private-channel.ts'
import { environmentProxy, request, shownUrl } from '../../net/request.ts'
import { KubeconfigError } from './connection.ts'
import { type Fields, text } from './kubeconfig-fields.ts'

const TIMEOUT_SECONDS = 15
const MAX_RESPONSE_BYTES = 2 ** 20

/** `fetch` would ignore the proxy variables and the issuer's CA. */
const sendingWith =
  (ca: string | undefined): oidc.CustomFetch =>
  async (url, { headers, body, signal = AbortSignal.timeout(TIMEOUT_SECONDS * 1000) }) => {
    if (!isPrivateChannel(url)) throw new Error(`${shownUrl(url)} is not an https URL`)
    const proxy = environmentProxy(new URL(url))
    const sent = { headers, body: body ? String(body) : undefined, signal }
    const response = await request(url, { ...sent, proxy, ca, maxResponseBytes: MAX_RESPONSE_BYTES })
    const type = { 'content-type': String(response.headers['content-type']) }
    return new Response(response.text || null, { status: response.status, headers: type })
  }

async function grant(config: Fields, ca: string | undefined, authentication: oidc.ClientAuth): Promise<Fields> {
  const [issuer = '', clientId = '', refreshToken = ''] = ['idp-issuer-url', 'client-id', 'refresh-token'].map((name) =>
    text(config, name),
  )
  // The library's https check is turned off, because `sendingWith` has its own, which allows plain http on loopback.
  const options = {
    [oidc.customFetch]: sendingWith(ca),
    execute: [oidc.allowInsecureRequests],
    timeout: TIMEOUT_SECONDS,
  }
  // The API server judges the token's times. To refuse it here for a wrong clock would lose the new refresh token.
  const client = { [oidc.clockTolerance]: Number.MAX_SAFE_INTEGER }
  const server = await oidc.discovery(new URL(issuer), clientId, client, authentication, options)
  const tokens = await oidc.refreshTokenGrant(server, refreshToken)
  return { 'id-token': tokens.id_token ?? '', 'refresh-token': tokens.refresh_token ?? refreshToken }
}

function causeOf(error: unknown): string {
  if (error instanceof oidc.ResponseBodyError) return [error.error, error.error_description].filter(Boolean).join(': ')
  const cause = error instanceof Error ? error.cause : undefined
  if (cause instanceof Response) return `it answers with status ${cause.status}`
  return errorMessage(cause instanceof Error ? cause : error)
}

/**
 * Returns the fields of `auth-provider.config` that have changed.
 * @throws KubeconfigError if the issuer cannot be reached, or refuses.
 */
export async function refreshTokens(config: Fields, ca: string | undefined): Promise<Fields> {
  const missing = ['refresh-token', 'idp-issuer-url', 'client-id'].find((name) => !text(config, name))
  if (missing !== undefined)
    throw new KubeconfigError(`kubeconfig: the ID token is no longer valid, and its auth-provider has no ${missing}`)
  const secret = text(config, 'client-secret')
  try {
    if (secret === undefined) return await grant(config, ca, oidc.None())
    // A kubeconfig does not say where the issuer expects the secret, so kubectl tries both places too.
    return await grant(config, ca, oidc.ClientSecretBasic(secret)).catch((error: unknown) => {
      if (!(error instanceof oidc.ResponseBodyError) || error.error === 'invalid_grant') throw error
      return grant(config, ca, oidc.ClientSecretPost(secret))
    })
  } catch (error) {
    const issuer = shownUrl(text(config, 'idp-issuer-url') ?? '')
    throw new KubeconfigError(`kubeconfig: ${issuer} has not renewed the ID token: ${causeOf(error)}`)
  }
}
