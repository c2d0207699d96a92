/** The backend contract for capi, with the real Cluster API manager and the stand-in provider, as the account of deploy/rbac. */
import { afterAll, beforeAll, describe } from 'vitest'
import { CLUSTER_API_GROUP, type ClusterApiVersion } from '../../../src/api/cluster-api.ts'
import type { CapiSettings } from '../../../src/api/v1alpha1/backend-capi.ts'
import { createCapiBackend } from '../../../src/backends/capi/capi-backend.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { type BackendHarness, backendContract } from '../../contract/backend-contract.ts'
import { startManagementCluster } from '../../support/harness/capi/management-cluster.ts'
import { operatorAccount } from '../../support/harness/capi/operator-account.ts'
import { FROM_REFERENCES, standInClass, VERSION } from '../../support/harness/capi/stand-in-kinds.ts'
import { needs } from '../../support/needs.ts'

describe.runIf(needs('cluster-api', 'controller-manager', 'kubectl'))('capi', () => {
  const cleanup = new AsyncDisposableStack()
  let client: KubeClient
  beforeAll(async () => {
    const host = await startManagementCluster(cleanup)
    const kubeconfigPath = await operatorAccount(host, 'cluster-api')
    client = cleanup.adopt(createKubeClient({ kubeconfigPath }), (it) => it.close())
    await host.apply(...standInClass({ namespace: 'default', name: 'small' }))
  })
  afterAll(() => cleanup.disposeAsync())

  /** Discovery shows only one version, as that of an older Cluster API does. All other requests reach the real server. */
  const serving = (version: ClusterApiVersion): KubeClient => ({
    ...client,
    raw: async (method, path, ...rest) =>
      path === `/apis/${CLUSTER_API_GROUP}` ? { versions: [{ version }] } : await client.raw(method, path, ...rest),
  })
  const harness = (capi: CapiSettings, version: ClusterApiVersion) => async (): Promise<BackendHarness> => ({
    spec: { type: 'capi', capi },
    cluster: { version: VERSION, servers: 1, serverArgs: [] },
    open: async () => createCapiBackend({ client: serving(version), clock: systemClock, log: silentLog }),
    close: () => Promise.resolve(),
  })
  // The workload clusters are stand-ins, so the tests of real servers would say nothing about the backend.
  const traits = { deadlineMs: 90_000, hasServers: false, canInspect: false }

  // pools.test.ts has both shapes in v1beta2.
  backendContract('capi from references, in v1beta2', harness(FROM_REFERENCES, 'v1beta2'), traits)
  const topology = { class: 'small', classNamespace: 'default', variables: { image: 'two' } }
  backendContract('capi from a ClusterClass, in v1beta1', harness({ topology }, 'v1beta1'), traits)
})
