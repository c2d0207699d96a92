/** Typed calls to the HTTP API, by OpenAPI operation ID. */
import { KobeError } from './errors.ts'
import { createEventParser, type ServerEvent } from './event-parser.ts'
import type { Operations } from './generated/api.ts'
import { ROUTES } from './generated/routes.ts'
import { type ApiRequest, type ApiResponse, type ApiTarget, exchange, exchangeStream } from './transport.ts'

export type OperationId = keyof Operations
/** An operation's input: path `params`, `query` and `body`, as applicable. */
export type Input<Id extends OperationId> = Omit<Operations[Id], 'answer'>
/** An operation's response; undefined if it has no JSON body. */
export type Answer<Id extends OperationId> = Operations[Id] extends { answer: infer A } ? A : undefined

export type LeaseSummary = Answer<'listLeases'>[number]
export type LeaseDetail = Answer<'getLease'>
export type PoolView = Answer<'getPool'>

export interface CallOptions {
  readonly signal?: AbortSignal | undefined
  /** Inactivity timeout; default 90 s. */
  readonly timeoutMs?: number | undefined
}

export interface EventOptions {
  readonly signal?: AbortSignal | undefined
  /** Inactivity timeout; default 90 s. */
  readonly timeoutMs?: number | undefined
  /** ID of the last event received. The server resumes after it if it can. */
  readonly lastEventId?: string | undefined
  onEvent(event: ServerEvent): void
}

export interface KobeApi {
  readonly target: ApiTarget
  /** Throws `KobeError`: `refused` for status 400 and above, `unreachable` if there is no response. */
  call<Id extends OperationId>(id: Id, input: Input<Id>, options?: CallOptions): Promise<Answer<Id>>
  /** Server-sent events, one after the other, until the server ends the stream. Throws as `call` does. */
  events<Id extends OperationId>(id: Id, input: Input<Id>, options: EventOptions): Promise<void>
}

export function createApi(target: ApiTarget): KobeApi {
  const checked = (response: ApiResponse): ApiResponse => {
    if (response.status >= 400) throw errorOfResponse(response, target)
    return response
  }
  return {
    target,
    async call(id, input, options = {}) {
      const response = checked(await exchange(target, { ...requestOf(id, input), ...options }))
      return response.body as Answer<typeof id>
    },
    async events(id, input, { onEvent, lastEventId, ...options }) {
      const headers = {
        accept: 'text/event-stream',
        ...(lastEventId === undefined ? {} : { 'last-event-id': lastEventId }),
      }
      const parser = createEventParser()
      // An error thrown by the listener must not be reported as a connection error.
      let failure: { readonly error: unknown } | undefined
      const dispatch = (event: ServerEvent): void => {
        try {
          onEvent(event)
        } catch (error) {
          failure = { error }
          throw error
        }
      }
      const onText = (text: string): void => parser.push(text).forEach(dispatch)
      try {
        checked(await exchangeStream(target, { ...requestOf(id, input), headers, ...options }, onText))
      } catch (error) {
        throw failure === undefined ? error : failure.error
      }
    },
  }
}

function requestOf(
  id: OperationId,
  { params, query, body }: RequestParts,
): Pick<ApiRequest, 'method' | 'path' | 'body'> {
  const { method, path } = ROUTES[id]
  return { method, path: pathOf(path, params, query), body }
}

interface RequestParts {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: Readonly<Record<string, string | undefined>>
  readonly body?: unknown
}

function pathOf(template: string, params: RequestParts['params'] = {}, query: RequestParts['query'] = {}): string {
  const path = template.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name] ?? ''))
  const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined)
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`
}

/** The API's error body; see docs/reference/errors.md. */
interface ErrorBody {
  readonly error?: string
  readonly detail?: string
  readonly reason?: string
}

function errorOfResponse(response: ApiResponse, target: ApiTarget): KobeError {
  const { status, headers } = response
  const body: ErrorBody = typeof response.body === 'object' && response.body !== null ? response.body : {}
  const retryAfter = Number(headers['retry-after'])
  return new KobeError('refused', body.error ?? `the server returned ${status}`, {
    status,
    why: body.detail ?? (body.error === undefined ? `${target.endpoint} does not look like a Kobe server` : undefined),
    reason: body.reason,
    fromGateway: body.error === undefined && [502, 503, 504].includes(status),
    fix: fixFor(status, body, target),
    retryAfterSeconds: Number.isFinite(retryAfter) && retryAfter > 0 ? retryAfter : undefined,
  })
}

function fixFor(status: number, body: ErrorBody, target: ApiTarget): string | undefined {
  if (status === 401) return tokenFix(target)
  if (status < 500 || body.error !== undefined) return undefined
  return 'if an ingress or load balancer is in front of Kobe, its log says why it cannot reach the operator'
}

function tokenFix({ token, source }: ApiTarget): string {
  return token === undefined
    ? `no token is configured for this endpoint (from ${source}); set KOBE_TOKEN or --token-file`
    : 'the token is wrong, or its AccessPolicy was removed; set KOBE_TOKEN or --token-file'
}
