/** Finds the custom objects that a client waits for in vain, because their controller is only a simulated pod. */

import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../api/builtin/extensions.ts'
import { type KubeObject, kindsOf, type ResourceType } from '../../../api/resource.ts'
import { MAX_FINDINGS, NO_CONTROLLER, type Waiting } from '../../../api/simulation-report.ts'
import { isRecord } from '../../../base/is-record.ts'
import type { WatchScope } from '../../../base/object-view.ts'
import { describeObject } from '../checks/obstacle.ts'
import { getStored, type Objects, type Reader } from './objects.ts'

/**
 * How long a controller that runs outside the cluster gets to write an object's status before the object is reported.
 * The object's age is only known to the second.
 */
const PATIENCE_MS = 4_000

export interface CustomObject extends KubeObject {
  readonly status?: { readonly observedGeneration?: unknown; readonly conditions?: unknown }
}

/** Returns the type of a custom resource, or undefined if its storage version has no status subresource. */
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

/**
 * Returns the objects that the client of a watch is waiting for. `kubectl wait` watches one object by name. Helm
 * watches a whole kind, and waits for the objects whose default status shows that they are not ready yet.
 */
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
