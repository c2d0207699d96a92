/**
 * Reads and writes `metadata.managedFields`, which records which manager owns which fields. An entry's fields stay JSON
 * until they are needed as a set.
 */

import { atOnce, type Steps } from '../../../base/steps.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import type { FieldSet } from './field-set.ts'
import { type Origin, parseFieldsV1, toFieldsV1 } from './fields-v1.ts'
import { compareTexts } from './path-element.ts'

export type Operation = 'Apply' | 'Update'

/** Identifies one entry of `metadata.managedFields`. */
export interface ManagerId {
  readonly manager: string
  readonly operation: Operation
  readonly apiVersion: string
  /** The subresource that the manager wrote to, or an empty string for the object itself. */
  readonly subresource: string
}

export class Manager implements ManagerId {
  readonly manager: string
  readonly operation: Operation
  readonly apiVersion: string
  readonly subresource: string
  /** The time of the last change, in RFC 3339. It can be unset, for example for an apply that never changed the object. */
  readonly time: string | undefined
  readonly #set: FieldSet | undefined
  readonly #json: JsonObject | undefined
  #read: FieldSet | undefined

  /** `fields` is either a FieldSet or canonical FieldsV1 JSON. The JSON is parsed only when `set` is first read. */
  constructor(id: ManagerId, time: string | undefined, fields: FieldSet | JsonObject) {
    this.manager = id.manager
    this.operation = id.operation
    this.apiVersion = id.apiVersion
    this.subresource = id.subresource
    this.time = time
    if (isFieldSet(fields)) this.#set = fields
    else this.#json = fields
  }

  get set(): FieldSet {
    if (this.#set !== undefined) return this.#set
    this.#read ??= parseFieldsV1(this.#json, 'stored')
    return this.#read
  }

  get applied(): boolean {
    return this.operation === 'Apply'
  }

  withSet(set: FieldSet): Manager {
    return set === this.set ? this : new Manager(this, this.time, set)
  }

  *toJson(): Steps<JsonObject> {
    return {
      manager: this.manager,
      operation: this.operation,
      apiVersion: this.apiVersion,
      ...(this.time === undefined ? {} : { time: this.time }),
      fieldsType: 'FieldsV1',
      fieldsV1: this.#json ?? (yield* toFieldsV1(this.set)),
      ...(this.subresource === '' ? {} : { subresource: this.subresource }),
    }
  }
}

function isFieldSet(fields: FieldSet | JsonObject): fields is FieldSet {
  return typeof fields['member'] === 'boolean'
}

/** The entries of `managedFields`, keyed by the result of `managerKey`. */
export type Managers = Map<string, Manager>

/** Returns the key that identifies an entry of `managedFields`. The key of an Apply entry does not include the API version. */
export function managerKey({ manager, operation, apiVersion, subresource }: ManagerId): string {
  return JSON.stringify({
    manager: manager || undefined,
    operation,
    apiVersion: operation === 'Apply' ? undefined : apiVersion,
    subresource: subresource || undefined,
  })
}

/** Parses a `managedFields` list. Returns undefined if the list is malformed. */
export function readManagedFields(list: unknown, origin: Origin): Managers | undefined {
  const managers: Managers = new Map()
  if (list === undefined || list === null) return managers
  if (!Array.isArray(list)) return undefined
  for (const entry of list) {
    const manager = readEntry(entry, origin)
    if (manager === undefined) return undefined
    managers.set(managerKey(manager), manager)
  }
  return managers
}

function readEntry(entry: unknown, origin: Origin): Manager | undefined {
  if (!isObject(entry)) return undefined
  const { manager = '', operation, apiVersion, fieldsType, fieldsV1 = {}, subresource = '', time } = entry
  if (operation !== 'Apply' && operation !== 'Update') return undefined
  if (typeof apiVersion !== 'string' || apiVersion === '' || fieldsType !== 'FieldsV1') return undefined
  if (typeof manager !== 'string' || typeof subresource !== 'string' || !isObject(fieldsV1)) return undefined
  const id: ManagerId = { manager, operation, apiVersion, subresource }
  const fields = origin === 'stored' ? fieldsV1 : readSentFields(fieldsV1)
  return fields && new Manager(id, typeof time === 'string' ? time : undefined, fields)
}

/** Converts the FieldsV1 that a client sent to its canonical form. Returns undefined if it is invalid. */
function readSentFields(fieldsV1: JsonObject): JsonObject | undefined {
  try {
    return atOnce(toFieldsV1(parseFieldsV1(fieldsV1, 'sent')))
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/**
 * Returns the `managedFields` list to store, with Apply entries first and then sorted by time. Returns undefined if
 * there are no managers.
 */
export function* writeManagedFields(managers: Managers): Steps<JsonObject[] | undefined> {
  if (managers.size === 0) return undefined
  const entries: JsonObject[] = []
  for (const manager of [...managers.values()].sort(compareManagers)) entries.push(yield* manager.toJson())
  return entries
}

function compareManagers(left: Manager, right: Manager): number {
  return (
    compareTexts(left.operation, right.operation) ||
    secondsOf(left.time) - secondsOf(right.time) ||
    compareTexts(left.manager, right.manager) ||
    compareTexts(left.apiVersion, right.apiVersion) ||
    compareTexts(left.subresource, right.subresource)
  )
}

export function secondsOf(time: string | undefined): number {
  return time === undefined ? 0 : Math.floor(Date.parse(time) / 1000)
}

/** Returns true if a client asks to clear `managedFields`, by sending an empty list or a list of one empty entry. */
export function isReset(list: unknown): boolean {
  if (!Array.isArray(list)) return false
  if (list.length === 0) return true
  return list.length === 1 && isObject(list[0]) && Object.values(list[0]).every((value) => value === null)
}
