/** Turns a parsed request body into an object of the served kind, or refuses it. */

import { type Steps, step } from '../../../base/steps.ts'
import { isBuiltinKind } from '../builtin/tables.ts'
import { ApiError, badRequest, invalid } from '../errors.ts'
import { applyDefaults } from '../schema/default.ts'
import { invalidError } from '../schema/field-error.ts'
import { fieldIn, isObject, type JsonObject, setOwn, sortedKeys } from '../schema/json.ts'
import { pruneInSteps, RESOURCE_FIELDS } from '../schema/prune.ts'
import type { FieldError } from '../schema/schema.ts'
import { validateBuiltinInSteps } from '../schema/validate.ts'
import { decodeProblem } from './decode-problem.ts'
import { type FieldFindings, MAX_FINDINGS } from './field-findings.ts'
import { type DraftMeta, readMeta } from './object-meta.ts'
import type { ResourceDefinition, StoredObject } from './resource-definition.ts'
import { apiVersionOf } from './resource-definition.ts'

export interface DecodedObject {
  readonly meta: DraftMeta
  /** All top-level fields except `apiVersion`, `kind` and `metadata`. */
  readonly fields: JsonObject
  /** The schema errors of a built-in kind. Custom resources are validated after defaulting. */
  readonly errors: readonly FieldError[]
}

/**
 * Decodes a body, and records its unknown fields in `findings`.
 * @throws ApiError 400 if the body is not an object, has another `apiVersion` or `kind`, or cannot be decoded into the
 * kind's types. For a custom resource, another `kind` is a 422.
 */
export function* decodeObject(
  definition: ResourceDefinition,
  body: unknown,
  findings: FieldFindings,
  old?: StoredObject,
): Steps<DecodedObject> {
  if (!isObject(body))
    throw badRequest(
      `the object provided is unrecognized (must be of type ${definition.kind}): couldn't get version/kind: the body is not an object`,
    )
  checkTypeMeta(definition, body)
  const { metadata } = body
  const fields: JsonObject = {}
  for (const name of Object.keys(body)) {
    if (!RESOURCE_FIELDS.has(name)) setOwn(fields, name, body[name])
    yield
  }
  definition.strategy?.toKeptForm?.(fields)
  yield
  const meta = yield* step(readMetaOf(definition, metadata, findings))
  if (definition.prune) {
    // Parts that are unchanged from the old object can be skipped for a custom resource, which was pruned when it was
    // read. A built-in object may have fields that the server added, so all of it is pruned.
    const pruned = definition.origin === 'custom' ? old : undefined
    const removed = yield* pruneInSteps(definition.schema(), fields, definition.resolve, pruned)
    for (const path of removed.slice(0, MAX_FINDINGS)) findings.unknown(path)
    yield
  }
  return { meta, fields, errors: definition.origin === 'builtin' ? yield* readBuiltin(definition, fields) : [] }
}

function readMetaOf(definition: ResourceDefinition, metadata: unknown, findings: FieldFindings): DraftMeta {
  try {
    return readMeta(metadata, findings)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    // kube-apiserver decodes the metadata of a custom resource separately, so the path in its error messages is shorter.
    const why =
      definition.origin === 'custom' ? error.message.replace('ObjectMeta.metadata.', 'ObjectMeta.') : error.message
    throw badRequest(`${cannotBeHandled(definition)}${why}`, error)
  }
}

/** Returns the prefix of kube-apiserver's message for a body that cannot be decoded. */
export function cannotBeHandled(definition: ResourceDefinition): string {
  const { kind, version } = definition
  return `${kind} in version "${version}" cannot be handled as a ${kind}: `
}

function checkTypeMeta(definition: ResourceDefinition, body: JsonObject): void {
  const { apiVersion, kind } = body
  const expected = apiVersionOf(definition.group, definition.version)
  if (absent(kind) && definition.origin === 'custom') {
    throw badRequest(
      `the object provided is unrecognized (must be of type ${definition.kind}): Object 'Kind' is missing in '${excerpt(body)}'`,
    )
  }
  if (!absent(apiVersion) && apiVersion !== expected) throw otherVersion(definition, body, expected)
  if (!absent(kind) && kind !== definition.kind) {
    throw definition.origin === 'custom' ? wrongCustomKind(definition, body) : otherKind(definition, body)
  }
}

function absent(value: unknown): boolean {
  return value === undefined || value === '' || value === null
}

function otherVersion(definition: ResourceDefinition, body: JsonObject, expected: string): ApiError {
  const stated = String(body['apiVersion'])
  if (definition.origin === 'builtin' && !isBuiltinKind(stated, String(body['kind'])))
    return otherKind(definition, body)
  return badRequest(`the API version in the data (${stated}) does not match the expected API version (${expected})`)
}

function wrongCustomKind({ group, kind: expected }: ResourceDefinition, { kind, metadata }: JsonObject): ApiError {
  const name = isObject(metadata) && typeof metadata['name'] === 'string' ? metadata['name'] : ''
  return invalid({ group, kind: String(kind) }, name, [invalidError('kind', kind, `must be ${expected}`)])
}

/** Returns the error that kube-apiserver reports for a body of another kind. */
function otherKind(definition: ResourceDefinition, { apiVersion, kind }: JsonObject): ApiError {
  const { group, version, kind: expected } = definition
  const stated = apiVersion ?? apiVersionOf(group, version)
  const internal = group === '' ? 'core' : group.split('.')[0]
  const why = isBuiltinKind(String(stated), String(kind))
    ? `converting (${version}.${kind}) to (${internal}.${expected}): unknown conversion`
    : `no kind "${kind}" is registered for version "${stated}" in scheme "pkg/runtime/scheme.go:111"`
  return badRequest(`${kind} in version "${version}" cannot be handled as a ${expected}: ${why}`)
}

function excerpt(body: JsonObject): string {
  const text = JSON.stringify(body)
  return text.length > 200 ? `${text.slice(0, 200)}...` : text
}

/**
 * Defaults the fields of a built-in kind and returns their schema errors. A value of the wrong type is refused with 400
 * before other code reads it, as it is when kube-apiserver decodes into Go types.
 */
function* readBuiltin(definition: ResourceDefinition, fields: JsonObject): Steps<FieldError[]> {
  applyDefaults(definition.schema(), fields, definition.resolve)
  // Defaulting adds an empty `metadata`. The real metadata is read separately.
  delete fields['metadata']
  yield
  const found = yield* validateBuiltinInSteps(definition.schema(), fields, definition.resolve)
  const wrong = found.find((error) => error.reason === 'FieldValueTypeInvalid')
  if (wrong !== undefined) {
    throw new ApiError(
      400,
      'BadRequest',
      `${cannotBeHandled(definition)}${decodeProblem(definition, wrong.field, fields)}`,
    )
  }
  const asked = found.filter(({ field }) => field !== 'metadata')
  // Errors in `status` are dropped. The schema defaults an absent status to an empty one, whose required fields are
  // filled in by its controller and not by the client.
  return asked.filter(({ field }) => definition.subresources.status !== true || !/^status(\.|$)/.test(field))
}

/** Fills in an object's default values, in place. `old` is the object that an update replaces. */
export function fillDefaults(definition: ResourceDefinition, object: StoredObject, old?: StoredObject): void {
  if (definition.origin === 'custom') {
    applyDefaults(definition.schema(), object, definition.resolve, old)
    // The keys are sorted because kube-apiserver keeps a custom resource in Go maps, which it serializes in key order.
    for (const name of Object.keys(object))
      if (!RESOURCE_FIELDS.has(name)) setOwn(object, name, sortedKeys(object[name], fieldIn(old, name)))
  }
  definition.strategy?.defaults?.(object)
}
