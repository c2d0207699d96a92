/**
 * Server-side apply: merges a manager's configuration into the live object, removes fields it no longer applies, and
 * rejects changes to other managers' fields unless forced.
 */

import { kindText } from '../../../base/quote-go.ts'
import { type Steps, step } from '../../../base/steps.ts'
import { ApiError, badRequest } from '../errors.ts'
import type { Registry } from '../registry/registry.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import { cloneJson, equalJson, isObject, type JsonObject } from '../schema/json.ts'
import { Comparisons, effectsOf } from './change-owners.ts'
import { misfitsOf } from './check-applied.ts'
import type { Conflict } from './conflict-error.ts'
import { emptyObject } from './empty-object.ts'
import { differenceOf, type FieldSet, isEmptySet, pathsOf, withoutBranches } from './field-set.ts'
import { followSchema } from './follow-schema.ts'
import { UNOWNED } from './ignored-fields.ts'
import {
  Manager,
  type ManagerId,
  type Managers,
  managerKey,
  readManagedFields,
  writeManagedFields,
} from './managed-fields.ts'
import { mergeObjects } from './merge-objects.ts'
import { fieldsOf } from './object-fields.ts'
import { pruneFields } from './prune-fields.ts'
import { comparable, TIMELESS, updateOwnership } from './update-ownership.ts'
import { objectType } from './value-type.ts'
import { converting, type KindVersion, VersionError, type Versions, versionsOf } from './versions.ts'

export interface ApplyRequest {
  readonly registry: Pick<Registry, 'find'>
  readonly definition: ResourceDefinition
  /** The stored object in the request's version, unless the apply creates it. The result shares parts of it. */
  readonly live: StoredObject | undefined
  readonly applied: JsonObject
  readonly manager: string
  /** Whether the apply takes over fields that other managers own, instead of failing with a conflict. */
  readonly force: boolean
  /** The subresource that is applied to, such as `status`, or an empty string for the object itself. */
  readonly subresource: string
  /** The time of the request, in RFC 3339 format. */
  readonly now: string
}

export type ApplyOutcome =
  | { readonly kind: 'applied'; readonly object: JsonObject; readonly managedFields: unknown[] | undefined }
  | { readonly kind: 'conflict'; readonly conflicts: readonly Conflict[] }

/** When an apply targets an object without `managedFields`, this manager becomes the owner of the existing fields. */
const BEFORE_FIRST_APPLY = 'before-first-apply'

/**
 * Returns the merged object with its new `managedFields`, or the conflicts with other managers.
 * @throws ApiError 400 if the body is of another kind or contains `managedFields`, and 500 if it does not fit the
 * schema.
 * @throws FieldsError if the items of a list cannot be identified by their keys.
 */
export function* applyServerSide(request: ApplyRequest): Steps<ApplyOutcome> {
  const { definition, live, applied, registry, subresource } = request
  checkKind(definition, applied)
  const apiVersion = apiVersionOf(definition.group, definition.version)
  const versions = versionsOf(registry, definition, subresource)
  const version = versions(apiVersion)
  if (version === undefined) throw new Error(`${apiVersion} ${definition.plural} is applied to, so it is served`)
  checkFit(version.type, applied)
  yield
  const before = live === undefined ? cloneJson(emptyObject(definition)) : comparable(live)
  try {
    const managers = yield* step(followSchema(yield* managersOf(request), versions, before))
    return yield* new Application({ request, versions, version, apiVersion, before, managers }).run()
  } catch (error) {
    throw error instanceof VersionError ? new ApiError(500, '', error.message) : error
  }
}

function checkKind({ group, version, kind }: ResourceDefinition, applied: JsonObject): void {
  const stated = { apiVersion: textOf(applied['apiVersion']), kind: textOf(applied['kind']) }
  if (stated.apiVersion !== apiVersionOf(group, version) || stated.kind !== kind) {
    throw badRequest(`invalid object type: ${kindText(stated)}`)
  }
  const metadata = applied['metadata']
  if (isObject(metadata) && Array.isArray(metadata['managedFields'])) {
    throw badRequest('metadata.managedFields must be nil')
  }
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

/**
 * Checks that an applied body is an object of this kind.
 * @throws ApiError 400 if it is of another kind or contains `managedFields`, and 500 if it does not fit the schema.
 */
export function checkApplied(definition: ResourceDefinition, applied: JsonObject): void {
  checkKind(definition, applied)
  checkFit(objectType(definition), applied)
}

function checkFit(type: KindVersion['type'], applied: JsonObject): void {
  const misfits = misfitsOf(type, applied)
  if (misfits === undefined) return
  const metadata = isObject(applied['metadata']) ? applied['metadata'] : {}
  const kind = kindText({ apiVersion: textOf(applied['apiVersion']), kind: textOf(applied['kind']) })
  const subject = `${textOf(metadata['namespace'])}/${textOf(metadata['name'])}; ${kind}`
  throw new ApiError(500, '', `failed to create typed patch object (${subject}): ${misfits}`)
}

/**
 * Returns the field managers of the live object. If it has no `managedFields`, the manager `before-first-apply` becomes
 * the owner of its existing fields.
 */
function* managersOf({ registry, definition, live, subresource, now }: ApplyRequest): Steps<Managers> {
  const managers = readManagedFields(live?.metadata.managedFields, 'stored') ?? new Map()
  if (managers.size > 0 || live === undefined) return managers
  const list = yield* updateOwnership(
    { registry, definition, manager: BEFORE_FIRST_APPLY, subresource, now },
    { next: live },
  )
  return readManagedFields(list, 'stored') ?? new Map()
}

interface Prepared {
  readonly request: ApplyRequest
  readonly versions: Versions
  readonly version: KindVersion
  readonly apiVersion: string
  readonly before: JsonObject
  readonly managers: Managers
}

class Application {
  readonly #prepared: Prepared
  readonly #id: ManagerId
  readonly #self: string

  constructor(prepared: Prepared) {
    const { request, apiVersion } = prepared
    this.#prepared = prepared
    this.#id = { manager: request.manager, operation: 'Apply', apiVersion, subresource: request.subresource }
    this.#self = managerKey(this.#id)
  }

  *run(): Steps<ApplyOutcome> {
    const { request, versions, version, apiVersion, before } = this.#prepared
    const stated = yield* step(this.#statedFields())
    const managers = new Map(this.#prepared.managers)
    const last = managers.get(this.#self)
    managers.set(this.#self, new Manager(this.#id, last?.time, stated))
    const merged = yield* step(this.#merge())
    const after = yield* step(
      converting('failed to prune fields', () => version.convert(pruneFields({ merged, managers, last, versions }))),
    )
    const comparisons = yield* step(new Comparisons({ before, after, apiVersion, versions, self: this.#self }))
    const effects = yield* step(effectsOf(comparisons, managers))
    if (!request.force && effects.conflicts.size > 0) {
      return { kind: 'conflict', conflicts: conflictsOf(effects.conflicts, managers) }
    }
    const keepsTime = request.subresource === TIMELESS || equalJson(before, after)
    this.#own(effects.remaining, stated, keepsTime ? last?.time : request.now)
    return { kind: 'applied', object: after, managedFields: yield* writeManagedFields(effects.remaining) }
  }

  #statedFields(): FieldSet {
    const { request, version } = this.#prepared
    const stated = fieldsOf(version.type, request.applied)
    return version.ignored === undefined ? stated : withoutBranches(stated, version.ignored)
  }

  #merge(): JsonObject {
    const { request, version, before } = this.#prepared
    const merged = mergeObjects(version.type, before, request.applied)
    return isObject(merged) ? merged : {}
  }

  #own(managers: Managers, stated: FieldSet, time: string | undefined): void {
    const owned = differenceOf(stated, UNOWNED)
    if (isEmptySet(owned)) managers.delete(this.#self)
    else managers.set(this.#self, new Manager(this.#id, time, owned))
  }
}

function conflictsOf(conflicts: ReadonlyMap<string, FieldSet>, managers: Managers): Conflict[] {
  return [...conflicts.keys()].sort().flatMap((key) => {
    const manager = managers.get(key)
    const paths = pathsOf(conflicts.get(key) ?? { member: false, children: undefined })
    return manager === undefined ? [] : paths.map((path) => ({ manager, path }))
  })
}
