/**
 * Runs an API server in this process to store the ManagedCluster and NodeOperation of a maintenance run. Its
 * credentials stay in memory.
 */

import { CONFIG_MAPS } from '../api/builtin/core.ts'
import { customResourceDefinitions } from '../api/v1alpha1/crds.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../api/v1alpha1/resources.ts'
import { fnv1a64 } from '../base/fnv.ts'
import type { ControllerDeps } from '../controllers/deps.ts'
import { describeIntervention, type Intervention } from '../core/maintain/record/interventions.ts'
import { MAINTAINED_CLUSTER } from '../core/nodes/state/command.ts'
import { renderFreeze } from '../core/nodes/state/freeze.ts'
import { createPki, renderKubeconfig, startControlPlane } from '../embedded-kubernetes/control-plane/index.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { createKubeClient } from '../kube/client/kube-client.ts'
import type { Clock } from '../kube/clock.ts'
import { ignoreNotFound } from '../kube/get-if-present.ts'
import { installCustomResources } from '../kube/install-custom-resources.ts'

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
    now: () => clock.now(),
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

/**
 * Lends one private host to dry runs, one after the other, because starting it costs more than the plan of a small cluster. A dry run
 * stores nothing there but its ManagedCluster.
 */
export function shareHost(): { readonly start: typeof startPrivateHost; close(): Promise<void> } {
  let host: ReturnType<typeof startPrivateHost> | undefined
  return {
    async start(clock) {
      host ??= startPrivateHost(clock)
      const { client } = await host
      return {
        client,
        async close() {
          await client.delete(MANAGED_CLUSTERS, MAINTAINED_CLUSTER)
        },
      }
    },
    close: async () => await (await host)?.close(),
  }
}

/** Keeps one freeze ConfigMap in the private host for each freeze of the run, which is all that the controller knows of freezes. */
export async function mirrorFreezes(
  { client, caches }: Pick<ControllerDeps, 'client' | 'caches'>,
  cluster: ManagedCluster,
  freezes: readonly Intervention[],
  hold: string | undefined,
): Promise<void> {
  const wanted = new Map(freezes.map((freeze) => [`freeze-${fnv1a64(freeze.id)}`, describeIntervention(freeze)]))
  if (hold !== undefined) wanted.set('hold', `by its round, because ${hold}`)
  const present = caches.triggers.list().map(({ metadata }) => metadata)
  for (const [name, reason] of wanted)
    if (!present.some((one) => one.name === name))
      caches.triggers.record(await client.create(CONFIG_MAPS, renderFreeze(cluster, { name, reason })))
  for (const metadata of present)
    if (!wanted.has(metadata.name)) await ignoreNotFound(client.delete(CONFIG_MAPS, metadata))
}
