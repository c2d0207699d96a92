/**
 * Says in the log, once, which AccessPolicies use no method that is known here. `/v1/status` has these notes too, and those about
 * Secrets: they come and go in any order with their policies.
 */
import type { HttpDeps } from '../deps.ts'
import type { Authenticator } from './authenticator.ts'

export function reportPolicyNotes(deps: HttpDeps, authenticator: Authenticator): () => void {
  const reported = new Set<string>()
  const report = (): void => {
    const messages = new Set(
      authenticator.notes().flatMap(({ reason, message }) => (reason === 'AuthMethodUnsupported' ? [message] : [])),
    )
    for (const message of messages) if (!reported.has(message)) deps.log.warn({ kind: 'AccessPolicy' }, message)
    reported.clear()
    for (const message of messages) reported.add(message)
  }
  report()
  return deps.caches.policies.on(report)
}
