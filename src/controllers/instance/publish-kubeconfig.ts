/** The Secret with the admin kubeconfig of a member. It never leaves the host: leases get a token of their own. */

import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import type { Draft } from '../../api/resource.ts'
import { apiVersionOf } from '../../api/resource.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { KUBECONFIG_KEY, kubeconfigSecretName, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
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
    // The Secret is from an earlier member of the same name, or from before a crash. Replace it, fenced by its current version.
    const present = await client.get(SECRETS, {
      name: secret.metadata.name ?? '',
      namespace: secret.metadata.namespace ?? '',
    })
    const { uid, resourceVersion } = present.metadata
    await client.replace(SECRETS, {
      ...secret,
      metadata: {
        ...secret.metadata,
        ...(uid === undefined ? {} : { uid }),
        ...(resourceVersion === undefined ? {} : { resourceVersion }),
      },
    })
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
