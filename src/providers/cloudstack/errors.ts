/** Maps CloudStack's error codes to the codes of ProviderError. */
import { isRecord } from '../../base/is-record.ts'
import { ProviderError, type ProviderErrorCode } from '../provider.ts'
import { oneLine } from '../response-parser.ts'

export const PARAM_ERROR = 431
export const INTERNAL_ERROR = 530
export const ACCOUNT_ERROR = 531
const UNAUTHORIZED = 401
/** The error codes with which CloudStack answers a command that the account's role does not allow. */
export const NOT_ALLOWED = [UNAUTHORIZED, 432] as const
const THROTTLE_MS = 5_000

const BY_ERROR_CODE: Readonly<Record<number, ProviderErrorCode>> = {
  401: 'Refused',
  405: 'Refused',
  411: 'Refused',
  429: 'Throttled',
  430: 'Refused',
  431: 'Refused',
  432: 'Refused',
  531: 'Refused',
  532: 'InsufficientCapacity',
  533: 'InsufficientCapacity',
  535: 'InsufficientCapacity',
  536: 'Conflict',
}

/** Provider error codes by `cserrorcode`, which identifies the Java exception and so says more than the catch-all error code 530. */
const BY_EXCEPTION: Readonly<Record<number, ProviderErrorCode>> = {
  4300: 'Conflict',
  4325: 'InsufficientCapacity',
  4335: 'InsufficientCapacity',
  4350: 'Refused',
  4365: 'Refused',
  4370: 'InsufficientCapacity',
}

/** An error response from CloudStack or a failed job, as opposed to a network failure or an unreadable response. */
export class CloudStackError extends ProviderError {
  readonly errorCode: number

  /** @param body an error object, or the plain text with which older releases fail a job */
  constructor(command: string, status: number, body: unknown, fallback: ProviderErrorCode = 'Transient') {
    const { errorcode = status, cserrorcode, errortext = '' } = isRecord(body) ? body : { errortext: body }
    const errorCode = Number(errorcode)
    const code = BY_ERROR_CODE[errorCode] ?? BY_EXCEPTION[Number(cserrorcode)] ?? fallback
    const hint = errorCode === UNAUTHORIZED ? '; check the keys, the clocks, and that the role allows the command' : ''
    const message = `CloudStack ${command}: error ${errorCode}: ${oneLine(String(errortext))}${hint}`
    super(code, message, code === 'Throttled' ? { retryAfterMs: THROTTLE_MS } : {})
    this.errorCode = errorCode
  }
}

/**
 * Returns a `catch` handler that turns these error codes into undefined. CloudStack has no code for "not found", and
 * uses a different one for each command.
 */
export const absentOn =
  (...errorCodes: readonly number[]) =>
  (error: unknown): undefined => {
    if (error instanceof CloudStackError && errorCodes.includes(error.errorCode)) return undefined
    throw error
  }
