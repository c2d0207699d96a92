/**
 * Runs an API server in this process to store the ManagedCluster and NodeOperation of a maintenance run. Its
 * credentials stay in memory.
 */
import { customResourceDefinitions } from '../../api/v1alpha1/crds.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { createPki, renderKubeconfig, startControlPlane } from '../../embedded-kubernetes/control-plane/index.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { createKubeClient } from '../../kube/client/kube-client.ts'
import type { Clock } from '../../kube/clock.ts'
import { installCustomResources } from '../../kube/install-custom-resources.ts'

/** A schema that accepts anything, because the published CRDs reject a run's `command` provider. Only this process writes to the server. */
const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }

export async function startPrivateHost(clock: Clock): Promise<{ readonly client: KubeClient; close(): Promise<void> }> {
  const { caCert, servingCert: cert, servingKey: key, adminCert, adminKey } = await createPki({ hosts: ['127.0.0.1'] })
  const server = await startControlPlane({
    storage: { type: 'memory' },
    tls: { cert, key },
    clientCa: caCert,
    furnishNamespaces: false,
    garbageCollection: false,
    controllers: false,
    watchHistory: 64,
  })
  const kubeconfig = renderKubeconfig({
    server: server.url,
    caCert,
    name: 'maintain',
    clientCert: adminCert,
    clientKey: adminKey,
  })
  const client = createKubeClient({ kubeconfig })
  const definitions = customResourceDefinitions()
    .filter(({ spec }) => [MANAGED_CLUSTERS.kind, NODE_OPERATIONS.kind].includes(spec.names.kind))
    .map(({ metadata, spec }) => ({
      metadata,
      spec: { ...spec, versions: spec.versions.map((version) => ({ ...version, schema, selectableFields: [] })) },
    }))
  await installCustomResources(client, definitions, clock)
  return {
    client,
    async close() {
      client.close()
      await server.close()
    },
  }
}
