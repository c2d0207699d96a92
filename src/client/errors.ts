/** Defines the client's error type, which has a message, a cause, a suggested fix, and a code to branch on. */

/** The categories of client errors. An error's `reason` may add the API's more exact code. */
export const CLIENT_ERROR_CODES = [
  /** The endpoint, token or config file is missing or invalid. */
  'config',
  /** A file cannot be written, locked or removed. */
  'file',
  /** The server did not respond: the connection was refused or broken, its certificate is untrusted, or it timed out. */
  'unreachable',
  /** The server rejected the request; see `status` and `reason`. */
  'refused',
  /** The time allowed for waiting, such as for a lease or an operation, has run out. */
  'timeout',
  /** The lease ended before or during use, or its cluster went down or cut a session. */
  'ended',
  /** No progress is possible until someone fixes the cause. */
  'stalled',
] as const
export type ClientErrorCode = (typeof CLIENT_ERROR_CODES)[number]

export interface ClientErrorDetails {
  readonly why?: string | undefined
  readonly fix?: string | undefined
  readonly status?: number | undefined
  readonly reason?: string | undefined
  readonly retryAfterSeconds?: number | undefined
  readonly fromGateway?: boolean
  readonly cause?: unknown
}

export class KobeError extends Error {
  override readonly name = 'KobeError'
  readonly code: ClientErrorCode
  /** The cause, if the message does not make it obvious. */
  readonly why: string | undefined
  /** What the user can do about the error. */
  readonly fix: string | undefined
  /** The status of the HTTP response that caused the error, if it was recorded. */
  readonly status: number | undefined
  /** A code that is more exact than `code`, usually the API's stable error code; see docs/reference/http-api.md. */
  readonly reason: string | undefined
  /** The server's Retry-After value. */
  readonly retryAfterSeconds: number | undefined
  /** Whether an ingress or load balancer answered 502, 503 or 504 in Kobe's place. */
  readonly fromGateway: boolean

  constructor(code: ClientErrorCode, message: string, details: ClientErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.code = code
    this.fromGateway = details.fromGateway ?? false
    this.why = details.why
    this.fix = details.fix
    this.status = details.status
    this.reason = details.reason
    this.retryAfterSeconds = details.retryAfterSeconds
  }
}

/**
 * Returns a `catch` handler that turns a matching `KobeError` into undefined and rethrows any other error. By default,
 * every `KobeError` matches.
 */
export const ignoreError =
  (matches: (error: KobeError) => boolean = () => true) =>
  (error: unknown): undefined => {
    if (error instanceof KobeError && matches(error)) return undefined
    throw error
  }

export const isNotFound = ({ status }: KobeError): boolean => status === 404
