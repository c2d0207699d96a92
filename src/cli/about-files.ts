/** The server knows only the size of a request, so the CLI adds which files it came from. */
import { MAX_REQUEST_BYTES, overTheLimit } from '../base/size-limits.ts'
import { KobeError } from '../client/errors.ts'
import { EXIT, UserError } from './user-error.ts'

/** Returns the result of a request that was made from these paths. If it is refused as too large, the error names them and the limit. */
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
