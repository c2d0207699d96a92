import { isRecord } from '../../base/is-record.ts'
import { ProviderError, type ProviderErrorCode } from '../provider.ts'
import { oneLine } from '../response-parser.ts'

/** How long to wait after AWS has throttled a request. The delay is fixed because AWS sends no Retry-After header. */
const THROTTLED_MS = 5_000

const CODES: Readonly<Record<string, ProviderErrorCode>> = {
  Throttling: 'Throttled',
  ThrottlingException: 'Throttled',
  RequestLimitExceeded: 'Throttled',
  ScalingActivityInProgressFault: 'Conflict',
  ResourceContentionFault: 'Conflict',
  // A retry can fix these two errors, because the SDK renews temporary credentials and corrects its clock for the next request.
  ExpiredToken: 'Transient',
  RequestExpired: 'Transient',
}

/**
 * Sends one request to AWS. `action` is the request's name in IAM policies, and appears in error messages.
 * @throws ProviderError if the request fails
 */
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
    // Keep only the first line and omit `cause`, because a signature error quotes the whole request, including the session token.
    const message = `${action}: ${cause.name}: ${oneLine(cause.message.split('\n', 1).join())}`
    throw new ProviderError(code, message, code === 'Throttled' ? { retryAfterMs: THROTTLED_MS } : {})
  }
}

function codeOfStatus(error: Error): ProviderErrorCode {
  const status = '$metadata' in error && isRecord(error.$metadata) ? error.$metadata['httpStatusCode'] : undefined
  if (status === 429) return 'Throttled'
  return status === 400 || status === 401 || status === 403 ? 'Refused' : 'Transient'
}
