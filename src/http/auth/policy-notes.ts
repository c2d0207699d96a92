/**
 * Logs a warning, once, for each AccessPolicy that is too open or has a field without effect. Missing Secrets are not
 * logged, because a policy and its Secret may be created in either order. `/v1/status` reports them.
 */
import type { HttpDeps } from '../deps.ts'
import type { Authenticator } from './authenticator.ts'

export function reportPolicyNotes(deps: HttpDeps, authenticator: Authenticator): () => void {
  const reported = new Set<string>()
  const report = (): void => {
    const messages = new Set(
      authenticator.notes().flatMap(({ reason, message }) => (reason === 'CredentialMissing' ? [] : [message])),
    )
    for (const message of messages) if (!reported.has(message)) deps.log.warn({ kind: 'AccessPolicy' }, message)
    reported.clear()
    for (const message of messages) reported.add(message)
  }
  report()
  return deps.caches.policies.on(report)
}
