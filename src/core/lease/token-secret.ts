/** The Secret that holds a lease's connect token. The controller and the HTTP API both create it, whichever comes first. */
import type { Secret } from '../../api/builtin/core.ts'
import type { Draft } from '../../api/resource.ts'
import { apiVersionOf } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { CONNECT_TOKEN_KEY, connectTokenSecretName, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'

export const TOKEN_BYTES = 32

/** The Secret of an earlier lease of the same name grants nothing on this one. */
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
