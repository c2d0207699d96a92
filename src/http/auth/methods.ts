import type { HttpDeps } from '../deps.ts'
import type { HttpMetrics } from '../server/metrics.ts'
import { isSameNamespace } from '../server/read-object.ts'
import { type Authenticator, createAuthenticator } from './authenticator.ts'
import { createCloudStackVerifier } from './cloudstack-keys.ts'
import { createServiceAccountVerifier } from './service-account.ts'
import { createStaticTokenVerifier } from './static-token.ts'

export function authenticatorFor({ client, clock, namespace, caches }: HttpDeps, metrics: HttpMetrics): Authenticator {
  const policies = () => caches.policies.list().filter(isSameNamespace(namespace))
  const readSecret = (name: string) => caches.secrets.get(namespace, name)
  return createAuthenticator({
    verifiers: [
      createStaticTokenVerifier(readSecret),
      createCloudStackVerifier(readSecret, clock),
      createServiceAccountVerifier({ client, clock }),
    ],
    policies,
    onSuccess: (provider, method) => metrics.authSuccess.inc({ provider, method }),
    onFailure: (reason) => metrics.authFailure.inc({ provider: 'all', reason }),
  })
}
