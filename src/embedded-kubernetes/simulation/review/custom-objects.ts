/** Custom objects that a client waits for, although their controller is only a simulated pod. */

import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../api/builtin/extensions.ts'
import { type KubeObject, kindsOf, type ResourceType } from '../../../api/resource.ts'
import { MAX_FINDINGS, NO_CONTROLLER, type Waiting } from '../../../api/simulation-report.ts'
import { isRecord } from '../../../base/is-record.ts'
import type { WatchScope } from '../../../base/object-view.ts'
import { describeObject } from '../checks/obstacle.ts'
import { getStored, type Objects, type Reader } from './objects.ts'

/** A controller that runs beside the cluster gets this long to write a status. Timestamps are whole seconds. */
const PATIENCE_MS = 4_000

export interface CustomObject extends KubeObject {
  readonly status?: { readonly observedGeneration?: unknown; readonly conditions?: unknown }
}

/** Returns the type of a custom resource that has the status subresource. */
export function typeWithStatus(objects: Reader, resource: string): ResourceType | undefined {
  const { spec } = getStored(objects, CUSTOM_RESOURCE_DEFINITIONS, undefined, resource) ?? {}
  const version = spec?.versions.find(({ storage, subresources }) => storage && subresources?.status)
  return (
    spec &&
    version &&
    kindsOf(spec.group, version.name)(spec.names.kind, spec.names.plural, spec.scope === 'Namespaced')
  )
}

export function awaitedCustomObjects(objects: Objects, now: number): Waiting[] {
  const awaited = objects
    .watches()
    .filter(({ resource }) => typeWithStatus(objects, resource) !== undefined)
    .flatMap((scope) =>
      awaitedIn(objects, scope)
        .filter((object) => isUntouched(object, now))
        .map((object) => noController(object, scope.resource)),
    )
  return [...new Map(awaited.map((one) => [one.subject, one])).values()].slice(0, MAX_FINDINGS)
}

/** `kubectl wait` watches one object. Helm watches a kind, and waits for those objects whose default status says so. */
const awaitedIn = (objects: Reader, { resource, namespace, name }: WatchScope): KubeObject[] =>
  name === undefined
    ? objects.list(resource, namespace).filter(isInProgress)
    : [objects.get(resource, namespace, name) ?? []].flat()

const isInProgress = ({
  metadata,
  status: { observedGeneration = metadata.generation, conditions } = {},
}: CustomObject): boolean =>
  observedGeneration !== metadata.generation ||
  (Array.isArray(conditions) && conditions.some((one) => one?.type === 'Ready' && one.status !== 'True'))

const isUntouched = ({ metadata }: KubeObject, now: number): boolean =>
  now - Date.parse(metadata.creationTimestamp ?? '') >= PATIENCE_MS &&
  !metadata.managedFields?.some((entry) => isRecord(entry) && entry['subresource'] === 'status')

const noController = (object: KubeObject, resource: string): Waiting => ({
  subject: describeObject(object),
  reason: NO_CONTROLLER,
  message: `nothing has written the status of this ${object.kind}, because no controller runs in a simulated pod`,
  declarations: [resource],
  cannotStart: false,
  isDeleted: false,
})
