/** Names the user's files in a "request too large" error. The server knows only the size of a request, not which files it was made from. */
import { MAX_REQUEST_BYTES, overTheLimit } from '../base/size-limits.ts'
import { KobeError } from '../client/errors.ts'
import { EXIT, UserError } from './user-error.ts'

/**
 * Returns the result of `request`, which was built from the files in `paths`. If Kobe or a proxy refuses the request as
 * too large (HTTP 413), the error names those files and Kobe's limit.
 */
export async function aboutFiles<T>(
  paths: readonly string[],
  request: Promise<T>,
  fix = 'check that each file holds only what this command needs',
): Promise<T> {
  try {
    return await request
  } catch (cause) {
    if (!(cause instanceof KobeError) || cause.status !== 413 || paths.length === 0) throw cause
    const what = `the request made from ${paths.map((path) => (path === '-' ? 'stdin' : path)).join(', ')}`
    if (cause.reason === 'body_too_large')
      throw new UserError(`${what} is ${overTheLimit(MAX_REQUEST_BYTES)}`, { fix, exitCode: EXIT.usage, cause })
    throw new UserError(`${what} is too large for a proxy in front of Kobe`, {
      why: `Kobe itself refuses only what is ${overTheLimit(MAX_REQUEST_BYTES)}`,
      fix: `raise the proxy's limit, or ${fix}`,
      exitCode: EXIT.usage,
      cause,
    })
  }
}
