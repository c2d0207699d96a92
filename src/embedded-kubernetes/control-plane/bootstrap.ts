/** Creates the objects that every Kubernetes cluster has, such as the system namespaces and the `kubernetes` Service. */

import { randomUUID } from 'node:crypto'
import { atOnce } from '../../base/steps.ts'
import { namespaceStrategy } from './builtin/kinds/namespace.ts'
import { SYSTEM_PRIORITIES } from './builtin/priority-classes.ts'
import { apiServerAddress, DEFAULT_RANGE } from './builtin/service-addresses.ts'
import { type Core, formatTime } from './registry/core.ts'
import { createObject } from './registry/create-object.ts'
import { FieldFindings } from './registry/field-findings.ts'
import { storageName } from './registry/kind-traits.ts'
import { AUTHORITIES, ROOT_CA } from './registry/names.ts'
import type { ResourceDefinition, StoredObject } from './registry/resource-definition.ts'
import { PRIORITY_CLASSES, serviceAddresses } from './registry/store-lookups.ts'
import { equalJson } from './schema/json.ts'
import { keyOf } from './store/entry.ts'

const SYSTEM_NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

/** Creates the system namespaces that are missing, and leaves existing ones unchanged. */
export function bootstrap(core: Core): void {
  for (const name of SYSTEM_NAMESPACES) {
    if (core.store.get('namespaces', name) === undefined) putNamespace(core, name)
  }
}

interface SystemObject {
  readonly metadata: { readonly name: string; readonly namespace?: string }
  readonly [field: string]: unknown
}

const SYSTEM_OBJECTS = new Map<string, (core: Core, clientCa: string) => SystemObject[]>([
  ['services', apiService],
  ['configmaps', (_core, clientCa) => [{ metadata: AUTHORITIES, data: { 'client-ca-file': clientCa } }]],
  [PRIORITY_CLASSES, () => Object.entries(SYSTEM_PRIORITIES).map(([name, value]) => ({ metadata: { name }, value }))],
  ['servicecidrs.networking.k8s.io', serviceCidr],
])

/**
 * Creates the missing objects of this resource that kube-apiserver maintains, such as the system PriorityClasses. This
 * runs before a request for the resource, because doing it at startup would slow the start. A failure, as on a full
 * disk, is only reported, so that it does not fail a read.
 */
export function ensureSystemObjects(core: Core, definition: ResourceDefinition, clientCa: string): void {
  const resource = storageName(definition)
  for (const body of SYSTEM_OBJECTS.get(resource)?.(core, clientCa) ?? []) {
    const { namespace, name } = body.metadata
    if (core.store.get(resource, keyOf(namespace, name)) !== undefined) continue
    try {
      const request = { definition, namespace, findings: new FieldFindings('Ignore'), dryRun: false }
      atOnce(createObject(core, request, structuredClone(body)))
    } catch (error) {
      core.onError(error, `creation of the ${definition.kind} ${keyOf(namespace, name)}`)
    }
  }
}

/**
 * Returns the default ServiceCIDR. There is none if pods run in real containers, because Services then get their
 * addresses from the host cluster, and whoever starts the server supplies that range.
 */
function serviceCidr({ containers, serviceRange = DEFAULT_RANGE }: Core): SystemObject[] {
  return containers ? [] : [{ metadata: { name: 'kubernetes' }, spec: { cidrs: [serviceRange.cidr] } }]
}

/** Returns the Service `default/kubernetes` if it does not exist yet. Charts and operators learn the Service range from its address. */
function apiService({ store, serviceRange }: Core): SystemObject[] {
  const metadata = {
    namespace: 'default',
    name: 'kubernetes',
    labels: { component: 'apiserver', provider: 'kubernetes' },
  }
  if (store.get('services', keyOf(metadata.namespace, metadata.name)) !== undefined) return []
  const address = apiServerAddress(serviceRange)
  // In a store that an earlier release of Kobe wrote, a user's Service may already have this address. An empty
  // `clusterIP` then has another one allocated.
  const clusterIP = serviceAddresses(store)(metadata).isClusterIpTaken(address) ? '' : address
  return [{ metadata, spec: { clusterIP, ports: [{ name: 'https', port: 443, targetPort: 6443 }] } }]
}

/** Maintains the root CA ConfigMap and the default ServiceAccount in every namespace. Pods and their clients expect both. */
export class NamespaceFurniture {
  readonly #core: Core
  readonly #rootCa: string

  constructor(core: Core, rootCa: string) {
    this.#core = core
    this.#rootCa = rootCa
  }

  /**
   * Creates the root CA ConfigMap and the default ServiceAccount in existing and new namespaces, and restores them
   * later unless the namespace is being deleted.
   */
  start(): void {
    const { store } = this.#core
    for (const entry of [...store.collection('namespaces').entries()]) this.#furnish(entry.key)
    store.onEvent(({ type, resource, entry }) => {
      if (resource === 'namespaces' && type === 'ADDED') this.#furnish(entry.key)
      else if (type !== 'ADDED' && isFurniture(resource, entry.key)) this.#furnish(entry.key.split('/')[0] ?? '')
    })
  }

  #furnish(namespace: string): void {
    const { store } = this.#core
    const owner = store.get('namespaces', namespace)
    if (owner === undefined || owner.object.metadata.deletionTimestamp !== undefined) return
    const found = store.get('configmaps', keyOf(namespace, ROOT_CA))
    const data = { 'ca.crt': this.#rootCa }
    if (!equalJson(found?.object['data'], data)) {
      const object = found?.object ?? newObject(this.#core, 'ConfigMap', { name: ROOT_CA, namespace })
      store.put('configmaps', keyOf(namespace, ROOT_CA), { ...object, metadata: { ...object.metadata }, data }, found)
    }
    if (store.get('serviceaccounts', keyOf(namespace, 'default')) === undefined) {
      const object = newObject(this.#core, 'ServiceAccount', { name: 'default', namespace })
      store.put('serviceaccounts', keyOf(namespace, 'default'), object, undefined)
    }
  }
}

function isFurniture(resource: string, key: string): boolean {
  return (
    (resource === 'configmaps' && key.endsWith(`/${ROOT_CA}`)) ||
    (resource === 'serviceaccounts' && key.endsWith('/default'))
  )
}

/**
 * Returns a minimal core/v1 object for writing directly to the store. Such objects skip decoding and validation,
 * because loading the schemas would slow the start.
 */
export function newObject(core: Core, kind: string, names: { name: string; namespace?: string }): StoredObject {
  return {
    apiVersion: 'v1',
    kind,
    metadata: { ...names, uid: randomUUID(), resourceVersion: '', creationTimestamp: formatTime(core.now()) },
  }
}

function putNamespace(core: Core, name: string): void {
  const object = newObject(core, 'Namespace', { name })
  namespaceStrategy.defaults?.(object)
  namespaceStrategy.prepareForCreate?.(object)
  core.store.put('namespaces', name, object, undefined)
}
