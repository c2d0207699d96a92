/**
 * Sends signed requests to the user's webhook. Redirects are not followed, and messages omit the URL's path and query,
 * which may be secret.
 */
import { randomUUID } from 'node:crypto'
import { applyDefaults } from '../../api/defaults.ts'
import { parseDuration } from '../../api/duration.ts'
import { toStructural } from '../../api/structural.ts'
import {
  parseWebhookSecret,
  WEBHOOK_SECRET_FORMAT,
  type WebhookSettings,
  WebhookSettingsSchema,
} from '../../api/v1alpha1/provider-settings.ts'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import { type HttpAnswer, plainAnswer } from '../../kube/client/http-request.ts'
import { RequestError, request } from '../../net/request.ts'
import { signatureHeaders } from '../../net/webhook-signature.ts'
import { type ClusterTarget, ProviderError, type ProviderErrorCode } from '../provider.ts'
import { type ProviderDeps, readSecret } from '../read-secret.ts'
import { oneLine } from '../response-parser.ts'
import { ERROR_CODES, invalidResponse, PROTOCOL_VERSION, type WebhookRequest } from './protocol.ts'

const MAX_RESPONSE_MIB = 16
const DEFAULT_RETRY_AFTER_SECONDS = 5
const MAX_RETRY_AFTER_SECONDS = 300

/** Returns `provider.webhook` with its defaults. The API server has already validated the block. */
export const webhookSettings = (config: ClusterTarget['config']) =>
  applyDefaults(toStructural(WebhookSettingsSchema), config['webhook'] ?? {}) as WebhookSettings

/**
 * Sends one request to the webhook, and returns the parsed JSON of its response.
 * @throws ProviderError if the request fails or the response is not JSON
 */
export async function callWebhook(
  { client, clock }: ProviderDeps,
  cluster: ClusterTarget,
  message: WebhookRequest,
): Promise<unknown> {
  const settings = webhookSettings(cluster.config)
  const { namespace, name, uid } = cluster
  const origin = URL.parse(settings.url)?.origin
  if (origin === undefined) throw new ProviderError('Refused', 'provider.webhook.url is not a valid URL')
  // The Secret is read for each request, so that a rotated secret applies at once.
  const keys = parseWebhookSecret(await readSecret(client, cluster, settings.secretRef))
  if (keys === undefined)
    throw new ProviderError('Refused', `Secret ${settings.secretRef.name} must hold ${WEBHOOK_SECRET_FORMAT}`)
  const ca = settings.caSecretRef ? await readSecret(client, cluster, settings.caSecretRef) : undefined
  const body = JSON.stringify({ version: PROTOCOL_VERSION, cluster: { namespace, name, uid }, ...message })
  const title = `webhook ${origin}: ${message.action}`
  const response = await send(settings, title, {
    body,
    ca,
    headers: signatureHeaders(keys, randomUUID(), clock.now(), body),
  })
  if (response.status === 501 && message.action === 'validate') return { problems: [] }
  if (response.status >= 300) throw responseError(title, response)
  const json = parseJson(response.text)
  if (json === undefined) throw invalidResponse(`the answer to ${message.action} is not JSON`)
  return json
}

interface SignedRequest {
  readonly body: string
  readonly headers: Record<string, string>
  readonly ca: string | undefined
}

async function send(
  { url, timeout }: WebhookSettings,
  title: string,
  { body, headers, ca }: SignedRequest,
): Promise<HttpAnswer> {
  const signal = AbortSignal.timeout(parseDuration(timeout) ?? 0)
  try {
    const response = await request(url, {
      headers: { ...headers, 'content-type': 'application/json' },
      body,
      signal,
      ca,
      proxy: undefined,
      maxResponseBytes: MAX_RESPONSE_MIB * 2 ** 20,
    })
    return plainAnswer(response.status, response.headers, response.text)
  } catch (cause) {
    if (!(cause instanceof RequestError)) throw cause
    if (cause.tooLarge) throw invalidResponse(`it is larger than ${MAX_RESPONSE_MIB} MiB`)
    const why = signal.aborted ? `within ${timeout}` : `(${cause.message})`
    throw new ProviderError('Transient', `${title}: no answer ${why}`, { cause })
  }
}

function responseError(title: string, { status, text, retryAfterSeconds }: HttpAnswer): ProviderError {
  const json = parseJson(text)
  const body = isRecord(json) ? json : {}
  const code = ERROR_CODES.find((known) => known === body['code']) ?? codeOfStatus(status)
  const reason = typeof body['message'] === 'string' ? `: ${oneLine(body['message'])}` : ''
  const hint = status === 401 ? '; check that both sides have the same secret and the right time' : ''
  const retryAfterMs = Math.min(retryAfterSeconds || DEFAULT_RETRY_AFTER_SECONDS, MAX_RETRY_AFTER_SECONDS) * 1000
  return new ProviderError(
    code,
    `${title}: HTTP ${status}${reason}${hint}`,
    code === 'Throttled' ? { retryAfterMs } : {},
  )
}

/**
 * Returns the error code for an HTTP status, for responses whose body has no code.
 * IMPORTANT: a bare 404 is Transient, not NotFound. It may come from a wrong URL or a proxy whose backend is down, so
 * it does not show that a machine is gone.
 */
function codeOfStatus(status: number): ProviderErrorCode {
  if (status === 429) return 'Throttled'
  if (status === 409) return 'Conflict'
  return status === 404 || status === 408 || (status >= 500 && status !== 501) ? 'Transient' : 'Refused'
}
