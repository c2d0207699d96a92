import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { rootPoolsIn } from '../../core/access/rule.ts'
import type { HttpDeps } from '../deps.ts'
import type { HttpMetrics } from '../server/metrics.ts'
import { isSameNamespace } from '../server/read-object.ts'
import { type Authenticator, createAuthenticator } from './authenticator.ts'
import { createCloudStackVerifier } from './cloudstack-keys.ts'
import { createIssuers } from './oidc/issuer.ts'
import { createOidcVerifier } from './oidc/verifier.ts'
import { createServiceAccountVerifier } from './service-account.ts'
import { createSshVerifier } from './ssh/verifier.ts'
import { createStaticTokenVerifier } from './static-token.ts'

/** Returns the cached AccessPolicies of the operator's namespace, sorted by name. */
export const policiesOf = ({ caches, namespace }: HttpDeps): AccessPolicy[] =>
  caches.policies
    .list()
    .filter(isSameNamespace(namespace))
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))

export function authenticatorFor(deps: HttpDeps, metrics: HttpMetrics): Authenticator {
  const { client, clock, namespace, caches } = deps
  const policies = () => policiesOf(deps)
  const readSecret = (name: string) => caches.secrets.get(namespace, name)
  return createAuthenticator({
    verifiers: [
      createStaticTokenVerifier(readSecret),
      createCloudStackVerifier(readSecret, clock),
      createServiceAccountVerifier({ client, clock }),
      // OIDC comes after the other verifiers of bearer tokens. It throws when it refuses a token, so no later verifier would be tried.
      createOidcVerifier(createIssuers(deps), clock),
      createSshVerifier(deps, policies),
    ],
    policies,
    loginLinks: deps.loginLinks,
    givesRoot: rootPoolsIn(caches.pools, namespace),
    onSuccess: (provider, method) => metrics.authSuccess.inc({ provider, method }),
    onFailure: (reason) => metrics.authFailure.inc({ provider: 'all', reason }),
  })
}
