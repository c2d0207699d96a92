/** Makes typed calls to Kobe's HTTP API. A call names its endpoint by the OpenAPI operation ID. */
import { isRecord } from '../base/is-record.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { KobeError } from './errors.ts'
import { createEventParser, type ServerEvent } from './event-parser.ts'
import { type Answer, type Input, type OperationId, requestOf } from './operations.ts'
import { type Clock, hadNoEffect, isTransient, type RetryOptions, systemClock, withRetry } from './retry.ts'
import {
  ANSWER_TIMEOUT_MS,
  type ApiRequest,
  type ApiResponse,
  type ApiTarget,
  exchange,
  exchangeStream,
} from './transport.ts'

export type { Answer, Input, OperationId }

export type LeaseSummary = Answer<'listLeases'>[number]
export type LeaseDetail = Answer<'getLease'>
export type PoolView = Answer<'getPool'>

export interface CallOptions extends RetryOptions {
  /** How long an attempt may go without receiving data. Default 90 s. */
  readonly timeoutMs?: number | undefined
  /** The time that remains of the caller's overall timeout. It shortens `timeoutMs`, but not below 5 s. */
  readonly leftMs?: number | undefined
  /** How long a request in flight may still take after `signal` aborts. Default 0. */
  readonly graceMs?: number | undefined
  /** Called when an attempt fails or is aborted although the server may have acted on it. */
  readonly onUnknownOutcome?: (() => void) | undefined
}

export interface EventOptions extends CallOptions {
  /** The ID of the last event received. The server resumes the stream after that event if it can. */
  readonly lastEventId?: string | undefined
  /** Called when the first data arrives. From then on a failure is not retried. */
  readonly onOpen?: (() => void) | undefined
  onEvent(event: ServerEvent): void
}

export interface ApiOptions extends Pick<RetryOptions, 'patienceMs' | 'onRetry'> {
  /** Called when a call that had to be retried has finally succeeded or failed. */
  readonly onRetriesOver?: (() => void) | undefined
  readonly clock?: Clock | undefined
}

export interface KobeApi {
  readonly target: ApiTarget
  readonly clock?: Clock
  /**
   * Sends a request and returns the body of the response. Transient failures are retried if that is safe.
   * @throws KobeError with the code `refused` if the status is 400 or above, or `unreachable` if there is no response.
   */
  call<Id extends OperationId>(id: Id, input: Input<Id>, options?: CallOptions): Promise<Answer<Id>>
  /** Passes each server-sent event to `onEvent` until the server ends the stream. Throws the same errors as `call`. */
  events<Id extends OperationId>(id: Id, input: Input<Id>, options: EventOptions): Promise<void>
}

/**
 * The options for a request that creates an object under an idempotency key. After an abort, the request gets a few
 * seconds to finish, because only its response tells the caller the ID of the new object.
 */
export const CREATE_OPTIONS: CallOptions = { patienceMs: 120_000, graceMs: 3_000 }

/** Creates a client for the server at `target`. A call's own options take precedence over `defaults`. */
export function createApi(target: ApiTarget, defaults: ApiOptions = {}): KobeApi {
  const { clock = systemClock } = defaults
  const send = async (options: CallOptions, mayRepeat: (error: KobeError) => boolean, transfer: Transfer) => {
    const { graceMs, leftMs = Number.POSITIVE_INFINITY } = options
    const deadline = clock.now() + leftMs
    const signal = graceMs && options.signal ? delayed(options.signal, graceMs) : options.signal
    const rethrow = (error: unknown): never => {
      if (isTransient(error) ? !hadNoEffect(error) : signal?.aborted) options.onUnknownOutcome?.()
      throw error
    }
    let attempts = 0
    const attempt = async () => {
      attempts += 1
      signal?.throwIfAborted()
      const timeoutMs = attemptTimeoutMs(deadline - clock.now(), options.timeoutMs)
      const response = await transfer({ signal, timeoutMs }).catch(rethrow)
      return response.status >= 400 ? rethrow(errorOfResponse(response, target)) : response.body
    }
    // A call's own listener does not replace that of the API, which tells the user why nothing happens.
    const onRetry: RetryOptions['onRetry'] = (...retry) => {
      defaults.onRetry?.(...retry)
      options.onRetry?.(...retry)
    }
    try {
      return await withRetry(attempt, {
        ...defaults,
        ...omitUndefined<CallOptions>(options),
        onRetry,
        clock,
        mayRepeat,
      })
    } finally {
      if (attempts > 1) defaults.onRetriesOver?.()
    }
  }
  return {
    target,
    clock,
    async call(id, input, options = {}) {
      const request = requestOf(id, input)
      const mayRepeat = (error: KobeError) => isIdempotent(id, request) || hadNoEffect(error)
      try {
        const body = await send(options, mayRepeat, (limits) => exchange(target, { ...request, ...limits }))
        return body as Answer<typeof id>
      } catch (error) {
        throw isTransient(error) && !mayRepeat(error) ? withUnknownOutcome(error) : error
      }
    },
    async events(id, input, options) {
      const { lastEventId } = options
      const headers = {
        accept: 'text/event-stream',
        ...(lastEventId === undefined ? {} : { 'last-event-id': lastEventId }),
      }
      const stream = createStream(options)
      await send(options, stream.isUnopened, (limits) =>
        exchangeStream(target, { ...requestOf(id, input), headers, ...limits }, stream.onText).catch(stream.rethrow),
      )
    },
  }
}

/** The shortest timeout of an attempt, so that a slow server can answer once even if the caller's timeout is 0. */
const MIN_ATTEMPT_MS = 5_000

/**
 * Returns the timeout of one attempt. If the caller's deadline comes first, the attempt times out just after that
 * deadline, so that no time is left for another attempt.
 */
function attemptTimeoutMs(leftMs: number, timeoutMs = ANSWER_TIMEOUT_MS): number {
  return Math.min(timeoutMs, Math.max(MIN_ATTEMPT_MS, Math.ceil(leftMs / 1000 + 0.1) * 1000))
}

type Transfer = (limits: Pick<ApiRequest, 'signal' | 'timeoutMs'>) => Promise<ApiResponse>

function createStream({ onEvent, onOpen }: EventOptions) {
  const parser = createEventParser()
  let isOpen = false
  let failure: { readonly error: unknown } | undefined
  return {
    isUnopened: () => !isOpen,
    onText(text: string): void {
      try {
        if (!isOpen) onOpen?.()
        isOpen = true
        for (const event of parser.push(text)) onEvent(event)
      } catch (error) {
        failure = { error }
        throw error
      }
    },
    /** Throws the listener's own error if the listener failed, so that it is not reported as a connection error. */
    rethrow(error: unknown): never {
      throw failure === undefined ? error : failure.error
    },
  }
}

function delayed(signal: AbortSignal, ms: number): AbortSignal {
  const late = new AbortController()
  const abort = () => setTimeout(() => late.abort(signal.reason), ms).unref()
  if (signal.aborted) late.abort(signal.reason)
  else signal.addEventListener('abort', abort, { once: true })
  return late.signal
}

/** The requests other than GET that change nothing, or do no harm when they are repeated. */
const IDEMPOTENT: readonly OperationId[] = [
  'planRolloutOfSettings',
  'planRotation',
  'diffPools',
  'pausePool',
  'resumePool',
  'heartbeatLease',
  'keepLease',
  'stopWaiting',
  'replaceLeaseToken',
  'releaseLease',
  'releaseLeaseByKey',
  'cancelOperation',
]
const TAKE_A_KEY: readonly OperationId[] = ['createLease', 'extendLease', 'createOperation', 'rotateCluster']

function isIdempotent(id: OperationId, { method, body }: ApiRequest): boolean {
  const hasKey = TAKE_A_KEY.includes(id) && isRecord(body) && Boolean(body['idempotencyKey'])
  return method === 'GET' || IDEMPOTENT.includes(id) || hasKey
}

function withUnknownOutcome(error: KobeError): KobeError {
  const fix = 'the request may have taken effect, so it was not repeated; check before you send it again'
  return new KobeError(error.code, error.message, { ...error, fix, cause: error.cause })
}

/** The body of an error response from Kobe; see docs/reference/http-api.md. */
interface ErrorBody {
  readonly error?: string
  readonly detail?: string
  readonly reason?: string
}

function errorOfResponse(response: ApiResponse, target: ApiTarget): KobeError {
  const { status, headers } = response
  const body: ErrorBody = typeof response.body === 'object' && response.body !== null ? response.body : {}
  const advised = String(headers['retry-after'])
  // A proxy may put a date in Retry-After instead of a number of seconds.
  const retryAfter = Number(advised) || (Date.parse(advised) - Date.now()) / 1000
  const fromGateway = body.error === undefined && [502, 503, 504].includes(status)
  return new KobeError('refused', body.error ?? `the server returned ${status}`, {
    status,
    why: body.detail ?? (body.error === undefined ? describeStranger(target, fromGateway, retryAfter) : undefined),
    reason: body.reason,
    fromGateway,
    fix: fixFor(status, body, target),
    retryAfterSeconds: retryAfter > 0 ? retryAfter : undefined,
  })
}

/** Explains a response that does not have Kobe's error body. */
function describeStranger({ endpoint }: ApiTarget, fromGateway: boolean, retryAfter: number): string {
  const proxy = `a proxy at ${endpoint} answered in place of Kobe`
  if (retryAfter > 0) return `${proxy}, and asks to retry after ${Math.ceil(retryAfter)} s`
  return fromGateway ? proxy : `${endpoint} does not look like a Kobe server`
}

function fixFor(status: number, body: ErrorBody, target: ApiTarget): string | undefined {
  if (status === 401) return tokenFix(target)
  if (status < 500 || body.error !== undefined) return undefined
  return 'if an ingress or load balancer is in front of Kobe, its log says why it cannot reach the operator'
}

function tokenFix({ token, credentials, source }: ApiTarget): string {
  if (token === undefined && credentials !== undefined) return credentials.fix
  if (token === undefined)
    return `no token is configured for this endpoint (from ${source}); run \`kobe login\`, or set KOBE_TOKEN or --token-file`
  if (!token.startsWith('eyJ'))
    return 'the token is wrong, or its AccessPolicy was removed; set KOBE_TOKEN or --token-file'
  // The server does not tell an unauthenticated caller what its AccessPolicies expect, so the advice shows the token's own claims instead.
  const { sub = null, aud = null } = claimsOf(token)
  const claims = `the token has the subject ${JSON.stringify(sub)} and the audience ${JSON.stringify(aud)}`
  if (String(sub).startsWith('system:serviceaccount:') && ![aud].flat().includes('kobe'))
    return `${claims}; create the token with \`--audience kobe\`, unless your AccessPolicy lists another audience`
  return `get another token from its issuer, or ask an administrator for an AccessPolicy that accepts this one; ${claims}, and a policy must cover both`
}

/** Returns the claims of a JSON Web Token without verifying it, and none for any other token. */
export function claimsOf(jwt: string): Record<string, unknown> {
  try {
    const claims: unknown = JSON.parse(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString())
    return isRecord(claims) ? claims : {}
  } catch {
    return {}
  }
}
