/** The OpenAPI document without a running server: for the generated file, its test, and clients that are generated from it. */
import { Registry } from 'prom-client'
import type { KubeObject } from '../api/resource.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { systemClock } from '../kube/clock.ts'
import { silentLog } from '../kube/log.ts'
import { createApp } from './app.ts'
import type { ObjectCache } from './deps.ts'

export async function describeApi(version: string): Promise<object> {
  const app = createApp({
    client: unusedClient(),
    caches: {
      pools: empty(),
      instances: empty(),
      leases: empty(),
      policies: empty(),
      secrets: empty(),
      clusters: empty(),
      operations: empty(),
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
    providerTypes: [],
    insight: { plan: unused, validateSettings: unused, checkRotation: unused, nodes: unused },
    observeLease: async () => undefined,
  })
  await app.ready()
  const document = app.swagger()
  await app.close()
  return document
}

function empty<T extends KubeObject>(): ObjectCache<T> {
  return { get: () => undefined, list: () => [], on: () => () => undefined }
}

/** Generating the document needs no API server. */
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
