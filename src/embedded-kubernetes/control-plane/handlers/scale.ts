/** Serves the `scale` subresource, which presents the replicas of any scalable kind as an `autoscaling/v1` Scale. */

import type { Steps } from '../../../base/steps.ts'
import { badRequest, conflict, internalError, invalid, MODIFIED, noSuchPath } from '../errors.ts'
import { FieldFindings } from '../registry/field-findings.ts'
import type { FieldOwners } from '../registry/field-owners.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { updateObject } from '../registry/update-object.ts'
import { viewOf } from '../registry/view.ts'
import { prepareViews } from '../registry/webhook-conversion.ts'
import { changeOf } from '../registry/write-request.ts'
import { invalidError } from '../schema/field-error.ts'
import { asObject, isObject, type JsonObject } from '../schema/json.ts'
import { Entry } from '../store/entry.ts'
import { type Answer, type ApiRequest, currentEntry, isDryRun, jsonAnswer } from './api-request.ts'
import { callerOf } from './caller.ts'
import { encodeAnswer, tableText, viewFor } from './encode.ts'
import { ownersOf } from './field-manager.ts'
import { readObject } from './read-body.ts'
import { scaleDefinition } from './scale-definition.ts'
import { writeInTurns } from './write-in-turns.ts'

type ScalePaths = NonNullable<ResourceDefinition['subresources']['scale']>

export function pathsOf(definition: ResourceDefinition): ScalePaths {
  const { scale } = definition.subresources
  if (scale === undefined) throw noSuchPath()
  return scale
}

export async function getScale(request: ApiRequest): Promise<Answer> {
  const { definition, media } = request
  const current = currentEntry(request)
  const scale = scaleOf(definition, (await viewFor(request, current)).object)
  if (media.form !== 'table') return jsonAnswer(200, scale)
  const entry = new Entry(current.key, 0, JSON.stringify(scale))
  return encodeAnswer(media, 200, await tableText({ ...request, definition: scaleDefinition(definition) }, entry))
}

export const updateScale = writeInTurns(async (request, run) => {
  const body = await readObject(request.http)
  return await run(writeScale(request, await ownersOf(request, 'UpdateOptions'), () => body))
})

export function* writeScale(
  request: ApiRequest,
  owners: FieldOwners,
  change: (scale: JsonObject) => unknown,
): Steps<Answer> {
  const { definition } = request
  const current = currentEntry(request)
  yield* prepareViews(request.core, definition, [current])
  const scale = change(scaleOf(definition, scalable(definition, current)))
  return yield* writeReplicas(request, { current, owners, scale })
}

function scalable(definition: ResourceDefinition, current: Entry): StoredObject {
  const object = viewOf(definition, current).copy()
  const { specReplicasPath } = pathsOf(definition)
  if (getAt(object, specReplicasPath) === undefined) setAt(object, specReplicasPath, 0)
  return object
}

interface ScaleWrite {
  readonly current: Entry
  readonly owners: FieldOwners
  /** The desired `Scale` from the client. */
  readonly scale: unknown
}

/**
 * Writes the replicas of a `Scale` to its parent object, and responds with the resulting `Scale`.
 * @throws ApiError 400 if the Scale is malformed, 409 if its resourceVersion is outdated, and 422 if the replicas are
 * invalid.
 */
export function* writeReplicas(request: ApiRequest, { current, owners, scale }: ScaleWrite): Steps<Answer> {
  const { core, definition, namespace, query } = request
  const dryRun = isDryRun(query, 'UpdateOptions')
  const object = scalable(definition, current)
  setAt(object, pathsOf(definition).specReplicasPath, yield* admitScale(request, object, scale))
  const write = { definition, namespace, findings: new FieldFindings('Ignore'), dryRun, owners }
  const written = yield* updateObject(core, { ...write, current, target: 'object', isPatch: true }, object)
  return jsonAnswer(200, scaleOf(definition, written.object))
}

const SCALE = { group: 'autoscaling', version: 'v1', kind: 'Scale' }

/** Runs admission on the `Scale`, not on its parent object, and returns the admitted number of replicas. */
function* admitScale(request: ApiRequest, parent: StoredObject, sent: unknown): Steps<number> {
  const { definition, admission } = request
  if (!isObject(sent)) throw badRequest('the body is not a Scale')
  const caller = { ...callerOf(request), kind: SCALE }
  const old = scaleOf(definition, parent) as StoredObject
  const wanted = { ...old, metadata: { ...old.metadata, ...asObject(sent['metadata']) }, spec: sent['spec'] ?? {} }
  const scale = (yield* admission.mutate(caller, changeOf(definition, caller, wanted, old))) ?? wanted
  const replicas = wantedReplicas(definition, parent, scale)
  const commit = yield* admission.validate(caller, changeOf(definition, caller, scale, old))
  commit()
  return replicas
}

function wantedReplicas(definition: ResourceDefinition, object: StoredObject, scale: JsonObject): number {
  const { name, resourceVersion } = object.metadata
  const meta = isObject(scale['metadata']) ? scale['metadata'] : {}
  const stated = meta['resourceVersion']
  if (typeof stated === 'string' && stated !== '' && stated !== resourceVersion)
    throw conflict(definition, name, MODIFIED)
  const spec = isObject(scale['spec']) ? scale['spec'] : {}
  const replicas = spec['replicas'] ?? 0
  if (typeof replicas !== 'number' || !Number.isInteger(replicas))
    throw badRequest('spec.replicas must be a whole number')
  if (replicas < 0) {
    throw invalid({ group: 'autoscaling', kind: 'Scale' }, name, [
      invalidError('spec.replicas', replicas, 'must be greater than or equal to 0'),
    ])
  }
  return replicas
}

function scaleOf(definition: ResourceDefinition, object: StoredObject): JsonObject {
  const paths = pathsOf(definition)
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata
  const replicas = getAt(object, paths.specReplicasPath)
  if (replicas === undefined && definition.origin === 'custom') {
    throw internalError(`the spec replicas field "${paths.specReplicasPath}" does not exist`)
  }
  const observed = getAt(object, paths.statusReplicasPath)
  const selector = selectorText(definition, object, paths)
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, ...(namespace === undefined ? {} : { namespace }), uid, resourceVersion, creationTimestamp },
    // Zero replicas are omitted.
    spec: typeof replicas === 'number' && replicas !== 0 ? { replicas } : {},
    status: {
      replicas: typeof observed === 'number' ? observed : 0,
      ...(selector === '' ? {} : { selector }),
    },
  }
}

/**
 * Returns the label selector for a Scale's status. A built-in kind's is formatted from `spec.selector`, and a custom
 * resource's is read from the string field at `labelSelectorPath`.
 */
function selectorText(definition: ResourceDefinition, object: StoredObject, paths: ScalePaths): string {
  if (definition.origin === 'custom') {
    const text = paths.labelSelectorPath === undefined ? undefined : getAt(object, paths.labelSelectorPath)
    return typeof text === 'string' ? text : ''
  }
  const selector = getAt(object, '.spec.selector')
  if (!isObject(selector)) return ''
  const labels = isObject(selector['matchLabels']) ? selector['matchLabels'] : selector
  const equals = Object.entries(labels).filter(([, value]) => typeof value === 'string')
  const terms = equals.map(([key, value]) => `${key}=${String(value)}`)
  const expressions = Array.isArray(selector['matchExpressions']) ? selector['matchExpressions'] : []
  return [...terms.sort(), ...expressions.map(expressionText)].join(',')
}

function expressionText(expression: unknown): string {
  if (!isObject(expression)) return ''
  const { key, operator, values } = expression
  const list = Array.isArray(values) ? [...values].sort().join(',') : ''
  switch (operator) {
    case 'In':
      return `${String(key)} in (${list})`
    case 'NotIn':
      return `${String(key)} notin (${list})`
    case 'DoesNotExist':
      return `!${String(key)}`
    default:
      return String(key)
  }
}

/** Splits a path such as `.spec.replicas`. */
function namesOf(path: string): string[] {
  return path.split('.').filter((name) => name !== '')
}

export function getAt(object: unknown, path: string): unknown {
  let value = object
  for (const name of namesOf(path)) {
    if (!isObject(value) || !Object.hasOwn(value, name)) return undefined
    value = value[name]
  }
  return value
}

export function setAt(object: JsonObject, path: string, value: unknown): void {
  const names = namesOf(path)
  const last = names.pop()
  if (last === undefined) return
  let target: JsonObject = object
  for (const name of names) {
    const inner = target[name]
    if (isObject(inner)) target = inner
    else {
      const made: JsonObject = {}
      target[name] = made
      target = made
    }
  }
  target[last] = value
}
