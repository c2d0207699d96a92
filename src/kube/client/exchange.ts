/** Sends one request and parses the response. Like client-go, it retries when the server asks for that. */

import type { IncomingMessage } from 'node:http'
import { systemClock } from '../clock.ts'
import { isKubeError, KubeError } from '../errors.ts'
import { type HttpAnswer, type HttpRequest, isEviction, requestName, warningsOf } from './http-request.ts'
import { parseSlim, parseSlimPage } from './parse-slim.ts'
import { errorOfAnswer } from './response-error.ts'
import { readAnswer } from './stream-transport.ts'
import type { Transport } from './transport.ts'

/** How long a patient client waits before it repeats a read whose connection was cut. */
const CUT_RETRY_SECONDS = 1
const MIN_RETRY_MS = 50
const MAX_REFUSAL_BYTES = 1 << 20

function parsed(text: string, { slim, isPage }: Pick<HttpRequest, 'slim' | 'isPage'> = {}): unknown {
  try {
    if (!slim) return JSON.parse(text)
    return isPage ? parseSlimPage(text) : parseSlim<object>(text, (object) => object)
  } catch {
    return text
  }
}

/**
 * Returns the seconds after which the server wants the request again. An eviction is left to the drain, which checks its
 * rules again first.
 */
function askedSeconds(request: HttpRequest, answer: HttpAnswer, { details }: KubeError): number | undefined {
  if (isEviction(request) || (answer.status !== 429 && answer.status < 500)) return undefined
  return answer.retryAfterSeconds ?? (request.method === 'GET' ? details.retryAfterSeconds : undefined)
}

const CUT_CODES: ReadonlySet<unknown> = new Set(['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'])

const wasCut = ({ cause }: KubeError): boolean => CUT_CODES.has((cause as NodeJS.ErrnoException | undefined)?.code)

/** The error of one attempt, and the seconds after which another may help. */
interface Failure {
  readonly error: KubeError
  readonly seconds: number | undefined
}

function refusal(request: HttpRequest, answer: HttpAnswer): Failure {
  const error = errorOfAnswer(requestName(request), { ...answer, body: parsed(answer.text) })
  return { error, seconds: askedSeconds(request, answer, error) }
}

async function withRetries<R>(
  { patience }: Transport,
  request: HttpRequest,
  send: () => Promise<{ readonly result: R } | Failure>,
): Promise<R> {
  const ifCut = (error: unknown): Failure => {
    if (!patience.repeatsCutReads || request.method !== 'GET' || !isKubeError(error) || !wasCut(error)) throw error
    return { error, seconds: CUT_RETRY_SECONDS }
  }
  for (let attempt = 1; ; attempt++) {
    const outcome = await send().catch(ifCut)
    if ('result' in outcome) return outcome.result
    const { error, seconds = Number.POSITIVE_INFINITY } = outcome
    if (seconds > patience.maxRetryAfterSeconds || attempt >= patience.attempts) throw error
    // The jitter keeps the requests that were throttled together from returning together.
    await systemClock.after(Math.max(MIN_RETRY_MS, seconds * 1000) * (1 + Math.random() / 4), request.signal)
    request.signal?.throwIfAborted()
  }
}

function bodyOf(request: HttpRequest, answer: HttpAnswer): unknown {
  if (answer.contentType.includes('json')) {
    const body = parsed(answer.text, request)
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
 * Sends a request and returns the parsed body.
 * @throws KubeError if there is no response, or its status is not 2xx.
 */
export const exchange = (transport: Transport, request: HttpRequest): Promise<unknown> =>
  withRetries(transport, request, async () => {
    const answer = await transport.send(request)
    return answer.status >= 200 && answer.status < 300
      ? { result: accepted(request, answer) }
      : refusal(request, answer)
  })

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
export const openStream = (transport: Transport, request: HttpRequest): Promise<IncomingMessage> =>
  withRetries(transport, request, async () => {
    const response = await transport.open(request)
    return response.statusCode === 200
      ? { result: response }
      : refusal(request, await readAnswer(response, MAX_REFUSAL_BYTES))
  })
