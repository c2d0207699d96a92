/** Computes which fields a write takes from other field managers, and the resulting conflicts. */
import type { JsonObject } from '../schema/json.ts'
import { type Comparison, compareObjects, ignoreFields, writtenFields } from './compare-objects.ts'
import { differenceOf, type FieldSet, intersectionOf, isEmptySet } from './field-set.ts'
import type { Managers } from './managed-fields.ts'
import { converting, type Versions } from './versions.ts'

export interface Write {
  readonly before: JsonObject
  readonly after: JsonObject
  /** The API version of the request. */
  readonly apiVersion: string
  readonly versions: Versions
  /** The key of the writing manager, which cannot conflict with itself. */
  readonly self: string
}

interface Effects {
  /** The fields that the write added, modified and removed, in the API version of the request. */
  readonly comparison: Comparison
  /** For each manager's key, the fields that the manager owns and the write changes. */
  readonly conflicts: ReadonlyMap<string, FieldSet>
  /**
   * The managers after they have lost the fields that the write changes or removes. A manager is dropped if it has no
   * fields left, or if its API version no longer exists. The writer's own entry is unchanged.
   */
  readonly remaining: Managers
}

export function effectsOf(comparisons: Comparisons, managers: Managers): Effects {
  const conflicts = new Map<string, FieldSet>()
  const remaining: Managers = new Map()
  for (const [key, manager] of managers) {
    if (key === comparisons.self) {
      remaining.set(key, manager)
      continue
    }
    const comparison = comparisons.in(manager.apiVersion)
    if (comparison === undefined) continue
    const taken = intersectionOf(manager.set, writtenFields(comparison))
    if (!isEmptySet(taken)) conflicts.set(key, taken)
    const lost = intersectionOf(manager.set, comparison.removed)
    const left = [taken, lost].reduce((set, gone) => (isEmptySet(gone) ? set : differenceOf(set, gone)), manager.set)
    if (!isEmptySet(left)) remaining.set(key, manager.withSet(left))
  }
  return { comparison: comparisons.own, conflicts, remaining }
}

/**
 * Compares the object before and after a write, separately for each API version, because every manager's fields are
 * recorded in the version that it used.
 * @throws FieldsError if the items of a list cannot be identified by their keys.
 */
export class Comparisons {
  /** The comparison in the API version of the request. */
  readonly own: Comparison
  readonly #write: Write
  readonly #others = new Map<string, Comparison | undefined>()

  constructor(write: Write) {
    this.#write = write
    const own = this.#compare(write.apiVersion)
    if (own === undefined) throw new Error(`${write.apiVersion} is written through, so it is served`)
    this.own = own
  }

  get self(): string {
    return this.#write.self
  }

  in(apiVersion: string): Comparison | undefined {
    if (apiVersion === this.#write.apiVersion) return this.own
    return this.#others.getOrInsertComputed(apiVersion, () => this.#compare(apiVersion))
  }

  #compare(apiVersion: string): Comparison | undefined {
    const { before, after, versions } = this.#write
    const version = versions(apiVersion)
    if (version === undefined) return undefined
    const old = converting('failed to convert old object', () => version.convert(before))
    const next = converting('failed to convert new object', () => version.convert(after))
    return ignoreFields(compareObjects(version.type, old, next), version.ignored)
  }
}
