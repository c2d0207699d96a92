import { isRecord } from '../../base/is-record.ts'
import { ProviderError, type ProviderErrorCode } from '../provider.ts'
import { oneLine } from '../response-parser.ts'

/** AWS sends no Retry-After. */
const THROTTLED_MS = 5_000

const CODES: Readonly<Record<string, ProviderErrorCode>> = {
  Throttling: 'Throttled',
  ThrottlingException: 'Throttled',
  RequestLimitExceeded: 'Throttled',
  ScalingActivityInProgressFault: 'Conflict',
  ResourceContentionFault: 'Conflict',
  // Temporary credentials are renewed, and the SDK corrects its clock for the next request.
  ExpiredToken: 'Transient',
  RequestExpired: 'Transient',
}

/** Sends one request. `action` is its name in IAM policies. @throws ProviderError */
export async function callAws<T>(action: string, send: () => Promise<T>): Promise<T> {
  try {
    return await send()
  } catch (cause) {
    if (!(cause instanceof Error)) throw cause
    if (cause.name === 'CredentialsProviderError') {
      const fix = 'give it an IAM role, or set provider.awsAutoScaling.credentialsSecretRef'
      throw new ProviderError('Transient', `the operator has no AWS credentials (${oneLine(cause.message)}): ${fix}`)
    }
    const code = CODES[cause.name] ?? codeOfStatus(cause)
    // Only the first line, and no `cause`: a signature error goes on to quote the request, session token included.
    const message = `${action}: ${cause.name}: ${oneLine(cause.message.split('\n', 1).join())}`
    throw new ProviderError(code, message, code === 'Throttled' ? { retryAfterMs: THROTTLED_MS } : {})
  }
}

function codeOfStatus(error: Error): ProviderErrorCode {
  const status = '$metadata' in error && isRecord(error.$metadata) ? error.$metadata['httpStatusCode'] : undefined
  if (status === 429) return 'Throttled'
  return status === 400 || status === 401 || status === 403 ? 'Refused' : 'Transient'
}
