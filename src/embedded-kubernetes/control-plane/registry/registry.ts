/** Keeps the definitions of the resources that the server serves: the built-in ones and those of established CRDs. */
import { isNewEvent } from './event-versions.ts'
import { storageName } from './kind-traits.ts'
import type { ResourceDefinition } from './resource-definition.ts'

interface OwnerKind {
  readonly apiVersion: string
  readonly kind: string
}

export class Registry {
  readonly #builtin: readonly ResourceDefinition[]
  /** The definitions of each CRD's served versions, keyed by the name of the CRD. */
  readonly #custom = new Map<string, readonly ResourceDefinition[]>()
  readonly #byPath = new Map<string, ResourceDefinition>()
  readonly #byKind = new Map<string, ResourceDefinition>()
  readonly #byStorage = new Map<string, ResourceDefinition>()
  #all: readonly ResourceDefinition[] | undefined
  #epoch = 0

  constructor(builtin: readonly ResourceDefinition[]) {
    this.#builtin = builtin
    for (const definition of builtin) this.#index(definition)
  }

  /** A counter that changes whenever the served resources change. Use it as the cache key for anything derived from `all()`. */
  get epoch(): number {
    return this.#epoch
  }

  /** Returns a definition for every served version of every resource. */
  all(): readonly ResourceDefinition[] {
    this.#all ??= [...this.#builtin, ...[...this.#custom.values()].flat()]
    return this.#all
  }

  builtin(): readonly ResourceDefinition[] {
    return this.#builtin
  }

  find(group: string, version: string, plural: string): ResourceDefinition | undefined {
    return this.#byPath.get(`${group}/${version}/${plural}`)
  }

  /** Returns the definition that matches the `apiVersion` and `kind` of an object or an owner reference. */
  findKind({ apiVersion, kind }: OwnerKind): ResourceDefinition | undefined {
    return this.#byKind.get(`${apiVersion}/${kind}`)
  }

  /**
   * Returns a definition for the resource that is stored under this name, such as `deployments.apps`. It is that of the
   * storage version if that version is served.
   */
  findStored(storage: string): ResourceDefinition | undefined {
    return this.#byStorage.get(storage)
  }

  /** Returns one definition per stored resource, for iterating over all objects. */
  stored(): Iterable<ResourceDefinition> {
    return this.#byStorage.values()
  }

  /** Serves (or replaces) the resources of a CRD. */
  register(crdName: string, definitions: readonly ResourceDefinition[]): void {
    this.#custom.set(crdName, definitions)
    this.#reindex()
  }

  unregister(crdName: string): void {
    if (this.#custom.delete(crdName)) this.#reindex()
  }

  #reindex(): void {
    this.#epoch += 1
    this.#all = undefined
    this.#byPath.clear()
    this.#byKind.clear()
    this.#byStorage.clear()
    for (const definition of this.all()) this.#index(definition)
  }

  #index(definition: ResourceDefinition): void {
    const { group, version, plural, kind } = definition
    this.#byPath.set(`${group}/${version}/${plural}`, definition)
    // Another resource of the same kind (a review, a subresource body) must not hide the one that is stored.
    const kindKey = group === '' ? `${version}/${kind}` : `${group}/${version}/${kind}`
    if (!this.#byKind.has(kindKey)) this.#byKind.set(kindKey, definition)
    if (!definition.verbs.includes('get')) return
    const storage = storageName(definition)
    const isStored = version === definition.storageVersion && !isNewEvent(definition)
    if (!this.#byStorage.has(storage) || isStored) this.#byStorage.set(storage, definition)
  }
}
