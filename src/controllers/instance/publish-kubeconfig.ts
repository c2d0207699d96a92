/**
 * Writes a member's admin kubeconfig to a Secret on the host cluster. The kubeconfig is never handed to users: each
 * lease gets its own token.
 */

import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import type { Draft } from '../../api/resource.ts'
import { apiVersionOf } from '../../api/resource.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { KUBECONFIG_KEY, kubeconfigSecretName, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { encodeSecretData, secretText } from '../../kube/secret-data.ts'

export async function publishKubeconfig(
  client: KubeClient,
  instance: ClusterInstance,
  kubeconfig: string,
): Promise<void> {
  const secret = renderSecret(instance, kubeconfig)
  try {
    await client.create(SECRETS, secret)
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
    // The existing Secret is outdated, belongs to an earlier member of the same name, or was written before a crash. It
    // is patched, because the operator's role may not `update`.
    const present = await client.get(SECRETS, refOf(secret))
    const { uid, resourceVersion } = present.metadata
    const body = { ...secret, metadata: { ...secret.metadata, uid, resourceVersion } }
    await client.patch(SECRETS, refOf(present), { type: 'merge', body })
  }
}

function renderSecret(instance: ClusterInstance, kubeconfig: string): Draft<Secret> {
  const { namespace, name, uid } = instance.metadata
  return {
    metadata: omitUndefined({
      name: kubeconfigSecretName(name),
      namespace,
      labels: { [Label.managedBy]: OPERATOR_NAME, [Label.cluster]: name },
      ownerReferences: [
        { apiVersion: apiVersionOf(CLUSTER_INSTANCES), kind: CLUSTER_INSTANCES.kind, name, uid, controller: true },
      ],
    }),
    type: 'Opaque',
    data: encodeSecretData({ [KUBECONFIG_KEY]: kubeconfig }),
  }
}

export function publishedKubeconfig(secrets: Informer<Secret>, { namespace, name }: ObjectRef): string | undefined {
  return secretText(secrets.get(namespace, kubeconfigSecretName(name)), KUBECONFIG_KEY)
}
