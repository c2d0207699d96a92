/**
 * Makes one attempt to deliver a notification. Its errors name Secrets and status codes, but never a URL or a response
 * body, which can contain credentials.
 */

import { PAGERDUTY_URL, type Receiver } from '../../api/v1alpha1/notifications.ts'
import { parseWebhookSecret, WEBHOOK_SECRET_FORMAT } from '../../api/v1alpha1/provider-settings.ts'
import { errorMessage } from '../../base/error-message.ts'
import { type ClusterRef, payloadsFor } from '../../core/notifications/payloads.ts'
import type { Send, SendResult } from '../../core/notifications/plan-outbox.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { retryAfterSeconds } from '../../kube/client/http-request.ts'
import type { Clock } from '../../kube/clock.ts'
import { readClusterSecret, UnusableSecret } from '../../kube/cluster-secret.ts'
import { type OutsideResponse, RequestError, type RequestOptions, request } from '../../net/request.ts'
import { signatureHeaders } from '../../net/webhook-signature.ts'

export interface SendDeps {
  /** Returns the address and keys of a receiver. It is called for every attempt. */
  readonly endpointOf: (receiver: Receiver) => Promise<Endpoint>
  readonly clock: Clock
  readonly request?: typeof request | undefined
  readonly proxyFor: (url: URL) => URL | undefined
}

export interface Endpoint {
  readonly url: URL
  readonly routingKey: string | undefined
  readonly signingKeys: readonly string[] | undefined
  readonly ca: string | undefined
  /** Only the call matters, and not its body. */
  readonly isHeartbeat?: boolean | undefined
}

const TIMEOUT_SECONDS = 15
const MAX_RESPONSE_BYTES = 2 ** 20
/**
 * The HTTP statuses that reject the message itself, so that it is dropped. Others, such as 401 or 404, are retried
 * because the configuration can still be fixed.
 */
const REJECTIONS = [400, 413, 422]
/** The answers of a heartbeat service that takes only GET, such as Uptime Kuma 1. */
const TAKES_NO_POST = [404, 405]

/** Sends a notification to its receiver. It never throws: a failure is returned as the result. */
export async function sendNotification(
  deps: SendDeps,
  cluster: ClusterRef,
  { receiver, notification }: Send,
  stop: AbortSignal,
): Promise<SendResult> {
  const timeout = AbortSignal.timeout(TIMEOUT_SECONDS * 1000)
  try {
    const endpoint = await deps.endpointOf(receiver)
    const { routingKey, signingKeys } = endpoint
    for (const payload of payloadsFor(receiver, cluster, notification)) {
      const body = JSON.stringify({ ...payload, routing_key: routingKey })
      const signature = signingKeys && signatureHeaders(signingKeys, notification.id, deps.clock.now(), body)
      const headers = { 'content-type': 'application/json', ...signature }
      const response = await call(deps, endpoint, { body, headers, signal: AbortSignal.any([stop, timeout]) })
      if (response.status >= 300) return failureOf(receiver, response)
    }
    return { state: 'sent' }
  } catch (error) {
    if (timeout.aborted) return { state: 'failed', error: `no answer within ${TIMEOUT_SECONDS} s` }
    if (error instanceof RequestError) return { state: 'failed', error: `no answer (${error.message})` }
    return { state: 'failed', error: errorMessage(error) }
  }
}

async function call(
  { request: send = request, proxyFor }: SendDeps,
  { url, ca, isHeartbeat }: Endpoint,
  { signal, ...content }: Pick<RequestOptions, 'body' | 'headers' | 'signal'>,
): Promise<OutsideResponse> {
  const options = { signal, ca, proxy: proxyFor(url), maxResponseBytes: MAX_RESPONSE_BYTES }
  const response = await send(url.href, { ...options, ...content })
  return isHeartbeat && TAKES_NO_POST.includes(response.status) ? await send(url.href, options) : response
}

function failureOf({ type }: Receiver, { status, headers }: OutsideResponse): SendResult {
  // PagerDuty also answers 400 for a wrong key, and the page must still go out once that key is corrected.
  const mayBeWrongKey = type === 'pagerDuty' && status === 400
  return {
    state: REJECTIONS.includes(status) && !mayBeWrongKey ? 'rejected' : 'failed',
    error: `the receiver answered HTTP ${status}${mayBeWrongKey ? ', so check its integration key' : ''}`,
    retryAfterMs: (retryAfterSeconds(headers['retry-after']) ?? 0) * 1000,
  }
}

/** Reads a receiver's URL and keys from its Secrets. They are read for every attempt, so that a corrected Secret takes effect. */
export async function readEndpoint(client: KubeClient, cluster: ClusterRef, receiver: Receiver): Promise<Endpoint> {
  async function read<T>(
    ref: Receiver['urlSecretRef'],
    expected: string,
    parse: (text: string) => T | undefined,
  ): Promise<T | undefined> {
    if (ref === undefined) return undefined
    const value = parse((await readClusterSecret(client, cluster, ref.name)).text(ref.key).trim())
    if (value === undefined) throw new UnusableSecret(`key ${ref.key} of Secret ${ref.name} must hold ${expected}`)
    return value
  }
  const secretUrl = await read(receiver.urlSecretRef, 'an http(s) URL without user and password', parseWebUrl)
  return {
    url: secretUrl ?? new URL(receiver.url ?? PAGERDUTY_URL),
    routingKey: await read(receiver.routingKeySecretRef, 'a 32-character integration key', parseRoutingKey),
    signingKeys: await read(receiver.signingSecretRef, WEBHOOK_SECRET_FORMAT, parseWebhookSecret),
    ca: await read(receiver.caSecretRef, 'PEM certificates', (text) =>
      text.includes('BEGIN CERTIFICATE') ? text : undefined,
    ),
  }
}

export const parseRoutingKey = (text: string): string | undefined => /^\w{32}$/.exec(text)?.[0]

export function parseWebUrl(text: string): URL | undefined {
  // The URL parser drops line breaks and encodes spaces, so it would join two addresses into one.
  const url = /\s/.test(text) ? null : URL.parse(text)
  return url !== null && /^https?:$/.test(url.protocol) && url.username + url.password === '' ? url : undefined
}
