/** Defines the errors of Kubernetes API requests. Tell them apart by `code`, never by their message. */
import { CodedError } from '../base/error-code.ts'

export type KubeErrorCode =
  | 'BadRequest'
  | 'Unauthorized'
  | 'Forbidden'
  | 'NotFound'
  | 'AlreadyExists'
  | 'Conflict'
  | 'Gone'
  | 'Invalid'
  | 'TooManyRequests'
  | 'Timeout'
  /**
   * No complete response arrived, for example because the connection was refused or reset, or TLS failed. A write may
   * or may not have been applied.
   */
  | 'Unreachable'
  /** The response exceeded the client's size limit. */
  | 'TooLarge'
  | 'ServerError'
  | 'Unknown'

export interface KubeErrorDetails {
  /** The HTTP status code. It is absent if there was no response. */
  readonly status?: number
  /** The `reason` in the server's Status object. */
  readonly reason?: string
  /** The `message` in the server's Status object. Unlike the error's own message, it is not prefixed with the request. */
  readonly message?: string
  /** The resource that the error is about, such as `pods`. The API server names it; admission webhooks do not. */
  readonly kind?: string
  readonly causes?: ReadonlyArray<{ reason?: string; message?: string; field?: string }>
  /** The number of seconds that the server asks the client to wait before it retries. */
  readonly retryAfterSeconds?: number
}

export class KubeError extends CodedError<KubeErrorCode> {
  override readonly name = 'KubeError'
  readonly details: KubeErrorDetails

  constructor(code: KubeErrorCode, message: string, details: KubeErrorDetails = {}, cause?: unknown) {
    super(code, message, cause)
    this.details = details
  }
}

export function isKubeError(error: unknown, ...codes: KubeErrorCode[]): error is KubeError {
  return error instanceof KubeError && (codes.length === 0 || codes.includes(error.code))
}

/**
 * Runs a write that has preconditions, and reports whether it succeeded. It returns false instead of throwing if the
 * object was changed or deleted first, so that the next reconcile can decide again.
 */
export async function ignoreLostRace(write: () => Promise<unknown>): Promise<boolean> {
  try {
    await write()
    return true
  } catch (error) {
    if (isKubeError(error, 'Conflict', 'NotFound')) return false
    throw error
  }
}

/** Returns a handler for `catch`, which passes the message of a failed request on, and throws any other error again. */
export const ifKubeError =
  <T = undefined>(handle?: (message: string) => T) =>
  (error: unknown): T => {
    if (!isKubeError(error)) throw error
    return handle?.(error.message) as T
  }
