/**
 * Builds the objects that a new cluster contains. They include status and defaults, so that they can be stored without
 * running a controller. Every embedded cluster loads this module, so it must not import the client or the caches.
 */

import { randomUUID } from 'node:crypto'
import type { Node } from '../../api/builtin/node.ts'
import { DEFAULT_CLASS_ANNOTATION } from '../../api/builtin/storage.ts'
import { NODE_ANNOTATIONS } from './annotations.ts'
import { nodeAddress, renderNodeStatus } from './kubelet/node-status.ts'
import { type NodeSpec, renderNode } from './node-spec.ts'

export const VOLUME_DRIVER = 'sim.kobe.kunobi.ninja'

/**
 * The default StorageClass. It is named `standard` like the default class of a kind cluster, because test manifests
 * often use that name.
 */
const STORAGE_CLASS = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { [DEFAULT_CLASS_ANNOTATION]: 'true' } },
  provisioner: VOLUME_DRIVER,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'Immediate',
}

export function initialObjects(specs: readonly NodeSpec[], now: number) {
  const nodes = specs.map((spec) => readyNode(spec, now))
  return [
    ...nodes.map((object) => ({ resource: 'nodes', object })),
    { resource: 'storageclasses.storage.k8s.io', object: STORAGE_CLASS },
    ...nodes.slice(0, 1).flatMap((node) => apiServerEndpoints(nodeAddress(node))),
  ]
}

/** Returns a Node as the simulated kubelet leaves it after a boot, so that the kubelet can take it over without changing it. */
function readyNode(spec: NodeSpec, now: number) {
  const draft = renderNode(spec)
  const annotations = {
    ...draft.metadata.annotations,
    [NODE_ANNOTATIONS.machine]: 'running',
    [NODE_ANNOTATIONS.machineSince]: new Date(now).toISOString(),
  }
  const metadata = { ...draft.metadata, name: spec.name, uid: randomUUID(), resourceVersion: '', annotations }
  const node = { ...draft, apiVersion: 'v1', kind: 'Node', metadata } satisfies Node
  const status = renderNodeStatus(node, { bootId: randomUUID(), ready: 'ready' }, now)
  return { ...node, status: { ...status, daemonEndpoints: { kubeletEndpoint: { Port: 0 } } } }
}

/**
 * Returns the Endpoints and EndpointSlice of the `kubernetes` Service. Some charts read them to write NetworkPolicies
 * that allow traffic with the API server.
 */
function apiServerEndpoints(ip: string) {
  const names = { namespace: 'default', name: 'kubernetes' }
  const ports = [{ name: 'https', port: 6443, protocol: 'TCP' }]
  const endpoints = {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { ...names, labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } },
    subsets: [{ addresses: [{ ip }], ports }],
  }
  const slice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { ...names, generation: 1, labels: { 'kubernetes.io/service-name': names.name } },
    addressType: 'IPv4',
    endpoints: [{ addresses: [ip], conditions: { ready: true } }],
    ports,
  }
  return [
    { resource: 'endpoints', object: endpoints },
    { resource: 'endpointslices.discovery.k8s.io', object: slice },
  ]
}
