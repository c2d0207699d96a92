/** Kubernetes API errors. Distinguish them by `code`, never by message. */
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
  /** No response: connection refused or reset, or a TLS failure. A write may or may not have been applied. */
  | 'Unreachable'
  /** The response exceeded the client's size limit. */
  | 'TooLarge'
  | 'ServerError'
  | 'Unknown'

export interface KubeErrorDetails {
  /** HTTP status; absent if there was no response. */
  readonly status?: number
  /** `reason` of the Status object. */
  readonly reason?: string
  /** `message` of the Status object, without the request that the error's own message begins with. */
  readonly message?: string
  /** The resource that the error is about, such as `pods`. The API server names it; admission webhooks do not. */
  readonly kind?: string
  readonly causes?: ReadonlyArray<{ reason?: string; message?: string; field?: string }>
  /** Seconds the server asks to wait. */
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

/** Awaits a conditional write. Returns false if the object was changed or deleted first; the next reconcile decides again. */
export async function ignoreLostRace(write: () => Promise<unknown>): Promise<boolean> {
  try {
    await write()
    return true
  } catch (error) {
    if (isKubeError(error, 'Conflict', 'NotFound')) return false
    throw error
  }
}
