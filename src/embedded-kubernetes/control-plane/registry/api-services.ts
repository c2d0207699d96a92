/**
 * Maintains an APIService for each served group version, and the condition `Available` of every APIService. The work
 * begins with the first request for APIServices, and only in a store that was created with `initialObjects`.
 */
import { randomUUID } from 'node:crypto'
import { at } from '../builtin/fields.ts'
import { groupsOf } from '../discovery/groups.ts'
import { equalJson, isObject } from '../schema/json.ts'
import type { Entry } from '../store/entry.ts'
import { type Core, formatTime } from './core.ts'
import { CRD_RESOURCE, type CrdCondition, setCrdCondition } from './crd-conditions.ts'
import type { StoredObject } from './resource-definition.ts'

export const API_SERVICES = 'apiservices.apiregistration.k8s.io'
const MANAGED_LABEL = 'kube-aggregator.kubernetes.io/automanaged'

const maintained = new WeakSet<Core>()

/**
 * Brings the APIServices up to date before a request, and keeps them so from then on. A failure, as on a full disk,
 * does not fail the request, and the next request tries again.
 */
export function maintainApiServices(core: Core): void {
  try {
    reconcile(core)
  } catch (error) {
    core.onError(error, 'maintenance of APIServices')
  }
  if (maintained.has(core)) return
  maintained.add(core)
  core.store.onEvent(({ resource }) => {
    if (resource === CRD_RESOURCE || resource === API_SERVICES) reconcile(core)
  })
}

/**
 * Creates, updates and removes APIServices to match the served group versions. Each write can re-enter this function
 * through its store event, so every iteration reads the store again.
 */
function reconcile(core: Core): void {
  const { store } = core
  const served = servedVersions(core)
  for (const name of new Set([
    ...served.keys(),
    ...[...store.collection(API_SERVICES).entries()].map(({ key }) => key),
  ])) {
    const entry = store.get(API_SERVICES, name)
    const version = served.get(name)
    if (entry === undefined) {
      if (version !== undefined)
        store.put(API_SERVICES, name, withCondition(core, render(core, name, version), LOCAL), undefined)
    } else if (version === undefined && entry.object.metadata.labels?.[MANAGED_LABEL] !== undefined) {
      store.remove(API_SERVICES, entry)
    } else {
      updateCondition(core, entry)
    }
  }
}

interface ServedVersion {
  readonly group: string
  readonly version: string
  readonly builtin: boolean
}

function servedVersions({ registry }: Core): Map<string, ServedVersion> {
  return new Map(
    groupsOf(registry.all()).flatMap(({ name: group, versions }) =>
      versions.map(({ version, definitions }) => {
        const builtin = definitions.some(({ origin }) => origin === 'builtin')
        return [`${version}.${group}`, { group, version, builtin }] as const
      }),
    ),
  )
}

function render({ now }: Core, name: string, { group, version, builtin }: ServedVersion): StoredObject {
  const labels = { [MANAGED_LABEL]: builtin ? 'onstart' : 'true' }
  return {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name, uid: randomUUID(), resourceVersion: '', creationTimestamp: formatTime(now()), labels },
    spec: {
      ...(group === '' ? {} : { group }),
      version,
      groupPriorityMinimum: builtin ? 18_000 : 1000,
      versionPriority: builtin ? 15 : 100,
    },
  }
}

export type Availability = Omit<CrdCondition, 'type'>

export function setAvailability(core: Core, entry: Entry, availability: Availability): void {
  const next = withCondition(core, { ...entry.object, metadata: { ...entry.object.metadata } }, availability)
  if (!equalJson(next['status'], entry.object['status'])) core.store.put(API_SERVICES, entry.key, next, entry)
}

function withCondition({ now }: Core, apiService: StoredObject, availability: Availability): StoredObject {
  setCrdCondition(apiService, { type: 'Available', ...availability }, formatTime(now()))
  return apiService
}

const LOCAL: Availability = { status: 'True', reason: 'Local', message: 'Local APIServices are always available' }

/**
 * Sets the `Available` condition of an APIService. One that is backed by a Service is left to the aggregator if pods
 * run in real containers, and is otherwise marked unavailable.
 */
function updateCondition(core: Core, entry: Entry): void {
  const service = at(entry.object, 'spec.service')
  if (!isObject(service)) setAvailability(core, entry, LOCAL)
  else if (core.containers === undefined) setAvailability(core, entry, unsupported(service))
}

function unsupported(service: Readonly<Record<string, unknown>>): Availability {
  const message = `an embedded cluster runs no containers and forwards no requests to the Service ${service['namespace']}/${service['name']}; use a vkobe or k3s pool to test an aggregated API`
  return { status: 'False', reason: 'AggregationUnsupported', message }
}
