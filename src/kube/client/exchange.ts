/** Sends one request and parses the response. Retries reads when the server asks for it. */
import type { IncomingMessage } from 'node:http'
import { systemClock } from '../clock.ts'
import { KubeError } from '../errors.ts'
import { type HttpAnswer, type HttpRequest, requestName, warningsOf } from './http-request.ts'
import { parseSlim } from './parse-slim.ts'
import { errorOfAnswer } from './response-error.ts'
import { readAnswer } from './stream-transport.ts'
import type { Transport } from './transport.ts'

/** The longest `Retry-After` that the client waits for. If the server asks for a longer wait, the error is thrown to the caller. */
const MAX_RETRY_AFTER_SECONDS = 10
const MIN_RETRY_MS = 50
const MAX_REFUSAL_BYTES = 1 << 20

function parsed(text: string, slim = false): unknown {
  try {
    return slim ? parseSlim<object>(text, (object) => object) : JSON.parse(text)
  } catch {
    return text
  }
}

/** Returns the server's `Retry-After` in milliseconds plus up to 25% of jitter, or undefined if the request must not be retried. */
function retryDelayMs(request: HttpRequest, error: KubeError): number | undefined {
  const { status, retryAfterSeconds } = error.details
  const asked = (status === 429 || status === 503) && retryAfterSeconds !== undefined
  if (!asked || request.method !== 'GET') return undefined
  if (retryAfterSeconds > MAX_RETRY_AFTER_SECONDS) return undefined
  return Math.max(MIN_RETRY_MS, retryAfterSeconds * 1000) * (1 + Math.random() / 4)
}

function bodyOf(request: HttpRequest, answer: HttpAnswer): unknown {
  if (answer.contentType.includes('json')) {
    const body = parsed(answer.text, request.slim)
    if (typeof body !== 'string' || answer.text.startsWith('"')) return body
    throw new KubeError('ServerError', `${requestName(request)}: the answer says it is JSON and is not`, {
      status: answer.status,
    })
  }
  return parsed(answer.text)
}

function accepted(request: HttpRequest, answer: HttpAnswer): unknown {
  if (request.onWarning !== undefined) for (const message of warningsOf(answer)) request.onWarning(message)
  return bodyOf(request, answer)
}

/**
 * Sends a request and returns the parsed body. A read is retried after a 429 or 503 with a `Retry-After` of at most 10
 * seconds.
 * @throws KubeError if there is no response, or its status is not 2xx.
 */
export async function exchange(transport: Transport, request: HttpRequest): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    const answer = await transport.send(request)
    if (answer.status >= 200 && answer.status < 300) return accepted(request, answer)
    const error = errorOfAnswer(requestName(request), { ...answer, body: parsed(answer.text) })
    const delay = retryDelayMs(request, error)
    if (delay === undefined || attempt >= transport.readAttempts) throw error
    await systemClock.after(delay, request.signal)
    request.signal?.throwIfAborted()
  }
}

/** Sends a request like `exchange`, and throws unless the response is a JSON object. */
export async function exchangeObject<R>(transport: Transport, request: HttpRequest): Promise<R> {
  const body = await exchange(transport, request)
  if (typeof body === 'object' && body !== null) return body as R
  throw new KubeError('ServerError', `${requestName(request)}: the answer is no JSON object: is this an API server?`)
}

/**
 * Opens the response stream of a watch.
 * @throws KubeError if the server refuses the request.
 */
export async function openStream(transport: Transport, request: HttpRequest): Promise<IncomingMessage> {
  const response = await transport.open(request)
  if (response.statusCode === 200) return response
  const answer = await readAnswer(response, MAX_REFUSAL_BYTES)
  throw errorOfAnswer(requestName(request), { ...answer, body: parsed(answer.text) })
}
