/**
 * Tracks the stored objects that are corrupt and cannot be read. They are omitted from lists, but a read by name does
 * not report them as missing, because that could cause their dependents to be deleted.
 */
import type { DamagedObject, Persistence } from './persistence.ts'

export class DamagedObjects {
  readonly #persistence: Persistence
  readonly #byName = new Map<string, DamagedObject>()
  readonly #listeners = new Set<() => void>()

  constructor(persistence: Persistence) {
    this.#persistence = persistence
    for (const object of persistence.damaged) this.#byName.set(nameOf(object.resource, object.key), object)
  }

  list(): readonly DamagedObject[] {
    return [...this.#byName.values()]
  }

  find(resource: string, key: string): DamagedObject | undefined {
    return this.#byName.size === 0 ? undefined : this.#byName.get(nameOf(resource, key))
  }

  /**
   * Forgets a corrupt object that was recreated or deleted. Returns false if no corrupt object has this key.
   * @throws StoreError `WriteFailed` if that cannot be saved.
   */
  giveUp(resource: string, key: string): boolean {
    const object = this.find(resource, key)
    if (object === undefined) return false
    this.#persistence.giveUp(object)
    this.#byName.delete(nameOf(resource, key))
    for (const listener of this.#listeners) listener()
    return true
  }

  /** Forgets the corrupt objects whose keys start with `prefix`, which are those of a deleted namespace. */
  giveUpAll(prefix: string): void {
    for (const { resource, key } of this.list()) if (key.startsWith(prefix)) this.giveUp(resource, key)
  }

  /** Registers a listener that is called whenever a corrupt object is forgotten, so that its dependents can be garbage collected. */
  onGivenUp(listener: () => void): void {
    this.#listeners.add(listener)
  }
}

const nameOf = (resource: string, key: string): string => `${resource} ${key}`
