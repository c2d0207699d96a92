/**
 * Gives a registered cluster new credentials. This is allowed while an operation runs on the cluster, because the
 * operation may be waiting for them.
 */
import { SECRETS } from '../../api/builtin/core.ts'
import { KUBECONFIG_KEY } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { isUploadOf, uploadSecretName } from '../../api/v1alpha1/reserved-secrets.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import type { Principal } from '../../core/access/principal.ts'
import { decidedFields } from '../../core/access/registration.ts'
import { mayBeSameCluster } from '../../kube/client/kubeconfig.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { fencedPatch, fenceOf } from '../../kube/fenced-patch.ts'
import { encodeSecretData, secretText } from '../../kube/secret-data.ts'
import { requireAuthority, requireVerbs } from '../auth/cluster-access.ts'
import { invalidRequest } from '../errors.ts'
import { readObject } from '../server/read-object.ts'
import { updateWithRetry } from '../server/update-with-retry.ts'
import type { ClusterServices } from './cluster-services.ts'
import {
  createCredentialsSecret,
  parsedUpload,
  type Registration,
  setSecretOwner,
  tryCredentials,
} from './create-cluster.ts'

/**
 * Replaces a cluster's kubeconfig. @throws ApiError if the caller may not do so, or the kubeconfig is refused or is for
 * another cluster.
 */
export async function replaceKubeconfig(
  services: ClusterServices,
  principal: Principal,
  cluster: ManagedCluster,
  kubeconfig: string,
): Promise<Registration> {
  const { client, namespace } = services.deps
  const { name } = cluster.metadata
  requireVerbs(principal, name, 'create', 'set')
  const ref = cluster.spec.connection.kubeconfigSecretRef
  if (ref === undefined)
    throw invalidRequest('kubeconfig', `cluster ${name} is the operator's own and has no kubeconfig`)
  const secret = await readObject(client, SECRETS, { name: ref.name, namespace })
  const upload = secret !== undefined && isUploadOf(name, secret) ? secret : undefined
  // The caller needs the same permissions as for registering this cluster with its current spec. The kubeconfig selects
  // the API server, and every safety check of a rollout trusts that server's answers.
  const registration = {
    ...cluster.spec,
    ...parsedUpload({ kubeconfig }),
    name,
    labels: cluster.metadata.labels,
    kubeconfigSecret: upload === undefined ? ref.name : undefined,
  }
  requireAuthority(principal, name, decidedFields(registration))
  if (!mayBeSameCluster(secretText(secret, KUBECONFIG_KEY) ?? '', kubeconfig))
    throw invalidRequest(
      'kubeconfig',
      `the kubeconfig has neither the server nor the CA of cluster ${name}; check its current context, or unregister ${name} first`,
    )
  const warning = await tryCredentials(services, kubeconfig, 'kubeconfig')
  const entries = { [KUBECONFIG_KEY]: kubeconfig }
  if (upload === undefined) return { cluster: await useNewSecret(services, cluster, entries), warning }
  const body = { metadata: fenceOf(upload), data: encodeSecretData(entries) }
  await client.patch(SECRETS, refOf(upload), { type: 'merge', body })
  return { cluster, warning }
}

/** Stores the kubeconfig in a new Secret and points the cluster at it, so that a Secret that somebody else created is not overwritten. */
async function useNewSecret(
  services: ClusterServices,
  cluster: ManagedCluster,
  entries: Record<string, string>,
): Promise<ManagedCluster> {
  const { deps, clusters } = services
  const name = uploadSecretName(cluster.metadata.name, deps.random.hex(3))
  await setSecretOwner(services, await createCredentialsSecret(services, name, entries), cluster)
  const tooFast = 'The cluster is changing too fast'
  return await updateWithRetry(
    { read: clusters.read, notFound: 'cluster_not_found', tooFast },
    cluster,
    async (current) => {
      const connection = { ...current.spec.connection, kubeconfigSecretRef: { name } }
      const patch = fencedPatch(current, { spec: { ...current.spec, connection } })
      if (patch === undefined) return current
      const written = await deps.client.patch(MANAGED_CLUSTERS, refOf(current), patch)
      clusters.wrote(written)
      return written
    },
  )
}
