/** Tells a job at its start that it will outlive its credential. */
import { parseDuration } from '../api/duration.ts'
import { shortDuration } from '../base/short-duration.ts'
import { claimsOf, type LeaseDetail } from './api.ts'
import { KobeError } from './errors.ts'
import type { ApiTarget } from './transport.ts'

/** By default, a lease can be extended twice, each time by its TTL. */
const USUAL_EXTENSIONS = 2

/** Returns a warning if the caller's token cannot be renewed, and expires while the lease may still be in use. */
export function credentialWarning(
  { token, credentials }: ApiTarget,
  { id, expires_at = '', ttl = '' }: LeaseDetail,
): KobeError | undefined {
  const { exp } = claimsOf(token ?? credentials?.lastToken?.() ?? '')
  const latestEnd = Date.parse(expires_at) + USUAL_EXTENSIONS * (parseDuration(ttl) ?? 0)
  if (typeof exp !== 'number' || !(exp * 1000 < latestEnd)) return undefined
  const left = shortDuration(Math.max(0, exp * 1000 - Date.now()))
  return new KobeError('config', `your token expires in ${left}, and cannot be renewed`, {
    why: `after that, the kubeconfig still works, but ${id} cannot be extended, kept after a failure or released, and it ends once it is unused for its idle timeout`,
    fix: 'if the job takes longer, give it a token that lasts as long',
    reason: 'token_expiring',
  })
}
