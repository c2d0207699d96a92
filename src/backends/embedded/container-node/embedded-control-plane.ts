/** Starts Kobe's own API server, controllers and scheduler in this process. */

import { OWN_APIS_PORT } from '../../../api/node-api.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import {
  type ControlPlaneOptions,
  renderKubeconfig,
  startControlPlane,
} from '../../../embedded-kubernetes/control-plane/index.ts'
import type { ManagerDeps } from '../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import type { ManagedController } from '../../../embedded-kubernetes/workload-controllers/engine/planned-controller.ts'
import { WORKLOAD_CONTROLLERS } from '../../../embedded-kubernetes/workload-controllers/manager.ts'
import {
  createNodeLifecycleController,
  createPodCollector,
} from '../../../embedded-kubernetes/workload-controllers/node-lifecycle/controller.ts'
import { createScheduler } from '../../../embedded-kubernetes/workload-controllers/scheduler/controller.ts'
import { runSigner } from '../../../embedded-kubernetes/workload-controllers/signer.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import { reachService, serviceRanges } from '../../../kube/routed-services.ts'
import { NODE_CONTAINER, STORAGE_LIMIT_BYTES } from '../records/member-record.ts'
import { type Cluster, type NodeControlPlane, OWN_SERVICE } from './cluster.ts'
import { endpointsAt } from './first-objects.ts'
import { COMPONENT_RIGHTS, createIdentities } from './identities.ts'
import type { JobReview } from './job-review.ts'
import { fail, log } from './log.ts'
import { createVolumeControllers } from './volumes.ts'

export async function startEmbedded(cluster: Cluster, review: JobReview): Promise<NodeControlPlane> {
  const { record, pki, services, frontProxy, control } = cluster
  const { caCert, adminCert: cert, adminKey: key } = pki
  const { apiPort: port } = NODE_CONTAINER
  const identities = createIdentities(record.name)
  const options: ControlPlaneOptions = omitUndefined({
    host: '0.0.0.0',
    port,
    version: record.version,
    storage: { type: 'memory' },
    storageLimitBytes: STORAGE_LIMIT_BYTES.container,
    tls: { cert: pki.servingCert, key: pki.servingKey },
    clientCa: caCert,
    serviceRange: services.cidr,
    tokens: [...identities.values()],
    simulationReport: (isFinal: boolean) => review.report(isFinal),
    onNetworkPolicy: () => review.networkPolicies.warning(),
    initialObjects: () => [
      COMPONENT_RIGHTS,
      ...serviceRanges([services.cidr]),
      ...endpointsAt(control.address, { namespace: 'default', name: 'kubernetes' }, [
        { name: 'https', port, protocol: 'TCP' },
      ]),
    ],
    admissionPlugins: { OwnerReferencesPermissionEnforcement: record.strictOwners === true },
    // Webhooks may call any address, because the pods that the lease's holder creates can reach the same addresses anyway.
    webhooks: { allow: ['0.0.0.0/0'], unserved: 'fail', reachService },
    containers: {
      kubelet: { host: '127.0.0.1', port: 10250, ca: caCert, cert, key },
      frontProxy,
      localApis: { [`${OWN_SERVICE.namespace}/${OWN_SERVICE.name}`]: { host: '127.0.0.1', port: OWN_APIS_PORT } },
      hasOwnNode: true,
      onWebSocketInput: (pod: string) => review.noteWebSocketInput(pod),
    },
    onError: (err: unknown, context: string) => log.error({ err }, context),
  })
  await startControlPlane(options)
  const server = `https://127.0.0.1:${port}`
  const kubeconfigOf = (component: string): string =>
    renderKubeconfig({ name: record.name, server, caCert, token: identities.get(component)?.token ?? '' })
  return {
    kubeconfigOf: async (component) => kubeconfigOf(component),
    controllers: (deps, signal) => createControllers({ ...deps, signal }, cluster, kubeconfigOf),
  }
}

function createControllers(
  { signal, ...deps }: ManagerDeps & { signal: AbortSignal },
  cluster: Cluster,
  kubeconfigOf: (component: string) => string,
): ManagedController[] {
  const clientOf = (component: string): KubeClient =>
    createKubeClient({ kubeconfig: kubeconfigOf(component), userAgent: 'kobe-controllers' })
  runSigner({ client: clientOf('signer'), log, signal }, () => cluster.pki).catch(fail)
  const depsOf = (component: string): ManagerDeps => ({ ...deps, client: clientOf(component) })
  const creators = {
    ...WORKLOAD_CONTROLLERS,
    scheduler: (own: ManagerDeps) => createScheduler(own, { strict: true }),
    nodes: createNodeLifecycleController,
    podCollector: createPodCollector,
  }
  return [
    ...Object.entries(creators).map(([component, create]) => create(depsOf(component))),
    ...createVolumeControllers(depsOf('volumes'), cluster),
  ]
}
