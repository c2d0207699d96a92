/** Builds the OpenAPI document without a running server. */

import { Registry } from 'prom-client'
import { SECRETS } from '../api/builtin/core.ts'
import type { KubeObject, ResourceType } from '../api/resource.ts'
import {
  ACCESS_POLICIES,
  CLUSTER_INSTANCES,
  CLUSTER_LEASES,
  CLUSTER_POOLS,
  MANAGED_CLUSTERS,
  NODE_OPERATIONS,
} from '../api/v1alpha1/resources.ts'
import { createInformer } from '../kube/cache/informer.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { systemClock } from '../kube/clock.ts'
import { silentLog } from '../kube/log.ts'
import { createApp } from './app.ts'

export async function describeApi(version: string): Promise<object> {
  const empty = <T extends KubeObject>(type: ResourceType<T>) => createInformer(unusedClient(), type)
  const app = createApp({
    client: unusedClient(),
    caches: {
      pools: empty(CLUSTER_POOLS),
      instances: empty(CLUSTER_INSTANCES),
      leases: empty(CLUSTER_LEASES),
      policies: empty(ACCESS_POLICIES),
      secrets: empty(SECRETS),
      clusters: empty(MANAGED_CLUSTERS),
      operations: empty(NODE_OPERATIONS),
    },
    clock: systemClock,
    log: silentLog,
    namespace: 'kobe-system',
    version,
    endpoint: () => ({ publicUrl: 'https://127.0.0.1', caPem: undefined }),
    random: { hex: () => '', uuid: () => '' },
    guestKubeconfig: async () => undefined,
    registry: new Registry(),
    observePool: () => undefined,
    observeEdit: unused,
    providerTypes: [],
    examine: unused,
    readTimeline: unused,
    readUsage: unused,
    learnerOf: unused,
    tryKubeconfig: unused,
    insight: { plan: unused, validateSettings: unused, checkRotation: unused, nodes: unused },
    createSyntaxCheck: unused,
    observeLease: async () => undefined,
  })
  await app.ready()
  const document = app.swagger()
  await app.close()
  return document
}

/** Stands in for the dependencies that are never called while the document is generated. */
const unused = (): never => {
  throw new Error('the OpenAPI document is made without an API server')
}

function unusedClient(): KubeClient {
  return {
    get: unused,
    list: unused,
    watch: unused,
    create: unused,
    replace: unused,
    patch: unused,
    delete: unused,
    raw: unused,
  }
}
