/** Handles server-side apply, which is a `PATCH` with `application/apply-patch+yaml`. It creates the object if it does not exist. */

import { type Steps, step } from '../../../base/steps.ts'
import { conflictError } from '../apply/conflict-error.ts'
import { applyForManager } from '../apply/last-applied.ts'
import { nullErrors } from '../apply/null-fields.ts'
import { comparable } from '../apply/update-ownership.ts'
import { badRequest, conflict, invalid, invalidOptions, notFound } from '../errors.ts'
import { checkName } from '../registry/check-identity.ts'
import { formatTime } from '../registry/core.ts'
import { createObject, validateObject } from '../registry/create-object.ts'
import { fillDefaults } from '../registry/decode-object.ts'
import type { FieldFindings } from '../registry/field-findings.ts'
import type { FieldOwners } from '../registry/field-owners.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { updateObject } from '../registry/update-object.ts'
import { viewOf } from '../registry/view.ts'
import { acrossVersions, prepareViews } from '../registry/webhook-conversion.ts'
import type { Written } from '../registry/write-request.ts'
import { requiredError } from '../schema/field-error.ts'
import { cloneJson, equalJson, isObject, type JsonObject } from '../schema/json.ts'
import { type Entry, keyOf } from '../store/entry.ts'
import { type Answer, type ApiRequest, findingsOf, isDryRun } from './api-request.ts'
import { callerOf } from './caller.ts'
import { checkFieldManager } from './field-manager.ts'
import { parseJson, parseYaml, readBody, SyntaxProblem } from './read-body.ts'
import type { RunWrite } from './write-in-turns.ts'
import { answerWritten, targetOf } from './write-object.ts'

export interface ApplyOptions {
  readonly manager: string
  readonly force: boolean
  readonly findings: FieldFindings
  readonly dryRun: boolean
}

export async function handleApply(request: ApiRequest, run: RunWrite): Promise<Answer> {
  const { core, definition, namespace, name = '' } = request
  const options = applyOptionsOf(request)
  const applied = await readApplied(request, options.findings)
  const current = core.store.get(storageName(definition), keyOf(namespace, name))
  if (current === undefined && targetOf(request) !== 'object') throw notFound(definition, name)
  const written = await run(writeApplied(request, { ...options, applied, current }))
  const answer = await answerWritten(request, current === undefined ? 201 : 200, written)
  return { ...answer, warnings: options.findings.warnings() }
}

/**
 * Reads the options of an apply from the query.
 * @throws ApiError 422 if `fieldManager` is missing or an option is invalid.
 */
export function applyOptionsOf({ query }: ApiRequest): ApplyOptions {
  const manager = query.get('fieldManager') ?? ''
  const missing = manager === '' ? [requiredError('fieldManager', 'is required for apply patch')] : []
  const errors = [...missing, ...checkFieldManager(manager)]
  if (errors.length > 0) throw invalidOptions('PatchOptions', errors)
  const findings = findingsOf(query, 'PatchOptions')
  return { manager, force: isForced(query.get('force')), findings, dryRun: isDryRun(query, 'PatchOptions') }
}

function isForced(text: string | null): boolean {
  return text !== null && !['', '0', 'false'].includes(text.toLowerCase())
}

/**
 * Parses the body as YAML, which includes JSON.
 * @throws ApiError 400 if it is malformed or not an object, and 413 if it is too large.
 */
export async function readApplied({ http }: ApiRequest, findings: FieldFindings): Promise<JsonObject> {
  const text = (await readBody(http)).toString('utf8')
  const asYaml = (error: unknown): Promise<unknown> =>
    error instanceof SyntaxProblem ? parseYaml(text) : Promise.reject(error)
  // Text that only looks like JSON, for example with a trailing comma, can still be YAML.
  const applied = await (/^\s*\{/.test(text) ? parseJson(text, findings).catch(asYaml) : parseYaml(text))
  if (!isObject(applied)) throw badRequest('error decoding YAML: the body of an apply is an object, and this is none')
  return applied
}

interface Apply extends ApplyOptions {
  readonly applied: JsonObject
  readonly current: Entry | undefined
}

function* writeApplied(request: ApiRequest, apply: Apply): Steps<Written> {
  const { core, definition, namespace, subresource = '' } = request
  const { applied, manager, force, current, findings, dryRun } = apply
  if (current !== undefined) yield* prepareViews(core, definition, [current])
  const live = yield* step(current && viewOf(definition, current).copy())
  const now = formatTime(core.now())
  const outcome = yield* acrossVersions(core, definition, false, (versions) =>
    applyForManager({ ...versions, live, applied, manager, force, subresource, now }),
  )
  if (outcome.kind === 'conflict') throw conflictError(outcome.conflicts)
  const owners: FieldOwners = () => step(outcome.managedFields)
  const write = { definition, namespace, findings, dryRun, owners, caller: callerOf(request) }
  yield* refuseNulls(request, outcome.object, live)
  if (current === undefined) return yield* createObject(core, write, newObject(request, outcome.object))
  const object = withoutNewDefaults(definition, current, outcome.object)
  return yield* updateObject(core, { ...write, current, target: targetOf(request), isPatch: true }, object)
}

/**
 * Keeps an apply that changes nothing from adding the defaults of the request's API version `[k8s]`. For such an apply,
 * the result reuses the parts of the live object. Defaulting later skips the parts that the two objects share.
 */
function withoutNewDefaults(definition: ResourceDefinition, current: Entry, applied: JsonObject): JsonObject {
  if (definition.storageSchema === undefined) return applied
  const { object } = viewOf(definition, current)
  return equalJson(applied, comparable(object)) ? { ...object, metadata: applied['metadata'] } : applied
}

/**
 * Returns the object to create for an apply to a name that does not exist.
 * @throws ApiError 400 if its name differs from the URL's, and 409 if it has a UID, which means that the client expects
 * an object that is gone.
 */
function newObject({ definition, name = '' }: ApiRequest, object: JsonObject): JsonObject {
  // A resourceVersion precondition is ignored when the object does not exist.
  const { resourceVersion: _any, ...metadata } = isObject(object['metadata']) ? object['metadata'] : {}
  const { name: stated, uid } = metadata
  if (typeof uid === 'string' && uid !== '') {
    const why = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`
    throw conflict(definition, name, why)
  }
  checkName(typeof stated === 'string' && stated !== '' ? stated : undefined, name, false)
  return { ...object, metadata }
}

/**
 * Rejects the nulls in a custom resource that its schema forbids. Built-in kinds treat null as absent.
 * @throws ApiError 422 if there is such a null.
 */
function* refuseNulls(request: ApiRequest, applied: JsonObject, old: StoredObject | undefined): Steps {
  const { definition, name = '' } = request
  if (definition.origin === 'builtin') return
  const schema = definition.schema()
  const isStatus = targetOf(request) === 'status'
  const found = isStatus
    ? nullErrors(schema.properties?.['status'] ?? {}, applied['status'], 'status')
    : nullErrors(schema, applied)
  if (found.length === 0) return
  // The cast is safe because the result of an apply has `apiVersion`, `kind` and `metadata`.
  const object = cloneJson(applied) as StoredObject
  fillDefaults(definition, object)
  throw invalid(definition, name, yield* validateObject(definition, object, { old, isStatus, found }))
}
