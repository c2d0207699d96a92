/**
 * Renders the Secret that stores a lease's connect token. Either the lease controller or the HTTP API creates it,
 * whichever comes first.
 */
import type { Secret } from '../../api/builtin/core.ts'
import type { Draft } from '../../api/resource.ts'
import { apiVersionOf } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { CONNECT_TOKEN_KEY, connectTokenSecretName, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'

export const TOKEN_BYTES = 32

/**
 * Reports whether the Secret is owned by this lease. The UID is compared, so that the token of an earlier lease with
 * the same name gives no access.
 */
export const isTokenOf = (secret: Secret, { metadata }: ClusterLease): boolean =>
  secret.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) ?? false

export function renderToken({ metadata }: ClusterLease, token: string): Draft<Secret> {
  const { namespace, name, uid } = metadata
  return {
    metadata: omitUndefined({
      name: connectTokenSecretName(name),
      namespace,
      labels: { [Label.managedBy]: OPERATOR_NAME },
      ownerReferences: [
        { apiVersion: apiVersionOf(CLUSTER_LEASES), kind: CLUSTER_LEASES.kind, name, uid, controller: false },
      ],
    }),
    type: 'Opaque',
    data: { [CONNECT_TOKEN_KEY]: btoa(token) },
  }
}
