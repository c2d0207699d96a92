/**
 * The garbage collector, which acts on owner references:
 * - An object whose owners are all gone is deleted. If some owners remain, the references to the others are dropped.
 * - An owner deleted in the foreground stays until the dependents that block it are gone.
 * - An owner deleted with `orphan` stays until no dependent refers to it any more.
 * Owners are matched by UID, so a recreated object with the same name is not the owner.
 */

import type { Steps } from '../../../base/steps.ts'
import type { AdmissionChain } from '../admission/chain.ts'
import type { Core } from '../registry/core.ts'
import { FOREGROUND, ORPHAN } from '../registry/delete-object.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { type Entry, keyOf, type StoreEvent } from '../store/entry.ts'
import { ControllerWrites } from './controller-writes.ts'
import { type Address, addressOf, OwnerGraph, type OwnerReference, ownersOf, splitAddress } from './owner-graph.ts'
import { TaskQueue } from './task-queue.ts'

type OwnerState = 'alive' | 'waiting' | 'gone' | 'unknown'

export class GarbageCollector {
  readonly #core: Core
  readonly #graph = new OwnerGraph()
  readonly #queue: TaskQueue
  readonly #writes: ControllerWrites

  constructor(core: Core, admission: AdmissionChain) {
    this.#core = core
    this.#writes = new ControllerWrites(core, admission, 'generic-garbage-collector')
    this.#queue = new TaskQueue(
      (address) => this.#examine(address),
      (error, address) => core.onError(error, `garbage collection of ${address}`),
    )
  }

  start(): void {
    const { store } = this.#core
    store.onEvent((event) => this.#onEvent(event))
    store.damaged.onGivenUp(() => this.#examineAll())
    this.#examineAll()
  }

  /** Examines every stored object. At startup, this resumes the work that an earlier process left unfinished. */
  #examineAll(): void {
    const { store } = this.#core
    for (const resource of store.resources()) {
      for (const entry of store.collection(resource).entries()) this.#onEvent({ type: 'ADDED', resource, entry })
    }
  }

  stop(): void {
    this.#queue.stop()
  }

  #onEvent(event: StoreEvent): void {
    this.#graph.apply(event)
    const { type, resource, entry } = event
    if (type === 'DELETED') {
      for (const dependent of this.#graph.dependentsOf(entry.object.metadata.uid)) this.#queue.add(dependent)
      for (const owner of ownersOf(entry)) this.#addOwner(owner, entry)
      return
    }
    if (ownersOf(entry).length > 0 || isHeld(entry)) this.#queue.add(addressOf(resource, entry.key))
    for (const owner of ownersOf(event.previous)) this.#addOwner(owner, entry)
  }

  /**
   * Queues the owner if its deletion is waiting for the garbage collector, because a foreground deletion may have been
   * blocked by this dependent.
   */
  #addOwner(owner: OwnerReference, dependent: Entry): void {
    const found = this.#find(owner, dependent)
    if (found !== undefined && isHeld(found.entry)) this.#queue.add(addressOf(found.resource, found.entry.key))
  }

  *#examine(address: Address): Steps {
    const { resource, key } = splitAddress(address)
    const definition = this.#core.registry.findStored(resource)
    const entry = this.#core.store.get(resource, key)
    if (definition === undefined || entry === undefined) return
    if (entry.object.metadata.deletionTimestamp !== undefined) {
      if (hasFinalizer(entry, ORPHAN)) yield* this.#orphanDependents(definition, entry)
      else if (hasFinalizer(entry, FOREGROUND)) yield* this.#deleteDependents(definition, entry)
      return
    }
    yield* this.#checkOwners(definition, entry)
  }

  *#checkOwners(definition: ResourceDefinition, entry: Entry): Steps {
    const owners = ownersOf(entry)
    if (owners.length === 0) return
    const states = owners.map((owner) => this.#stateOf(owner, definition, entry))
    if (states.some((state) => state === 'unknown')) return
    if (states.includes('alive')) {
      // Drop the references to deleted owners, and to owners in foreground deletion so that they do not wait for this object.
      if (states.some((state) => state !== 'alive')) {
        yield* this.#dropOwners(definition, entry, (_, index) => states[index] !== 'alive')
      }
      return
    }
    const dependents = this.#graph.dependentsOf(entry.object.metadata.uid)
    if (!states.includes('waiting') || dependents.length === 0) {
      yield* this.#delete(definition, entry, 'Background')
      return
    }
    const inCircle = dependents.some((address) => this.#isDeletingDependents(address))
    yield* this.#delete(definition, inCircle ? yield* this.#unblock(definition, entry) : entry, 'Foreground')
  }

  #isDeletingDependents(address: Address): boolean {
    const { resource, key } = splitAddress(address)
    const entry = this.#core.store.get(resource, key)
    return entry !== undefined && isHeld(entry) && hasFinalizer(entry, FOREGROUND)
  }

  /** Clears `blockOwnerDeletion`, because objects in an ownership cycle would otherwise wait for each other forever. */
  *#unblock(definition: ResourceDefinition, entry: Entry): Steps<Entry> {
    if (ownersOf(entry).every(({ blockOwnerDeletion }) => blockOwnerDeletion !== true)) return entry
    const object = entry.copy()
    object.metadata.ownerReferences = ownersOf(entry).map((owner) => ({ ...owner, blockOwnerDeletion: false }))
    return yield* this.#writes.update(definition, entry, object)
  }

  #stateOf(owner: OwnerReference, definition: ResourceDefinition, dependent: Entry): OwnerState {
    // An owner whose deletion was observed is not looked up. The lookup would fail if the owner's kind was removed too,
    // as happens when its CRD is deleted.
    if (this.#graph.isGone(owner.uid)) return 'gone'
    const kind = this.#core.registry.findKind(owner)
    if (kind === undefined) return 'unknown'
    // A cluster-scoped object cannot have a namespaced owner, because the reference has no namespace.
    if (kind.namespaced && !definition.namespaced) return 'unknown'
    const found = this.#find(owner, dependent)
    if (found === undefined) return this.#isDamaged(kind, owner, dependent) ? 'unknown' : 'gone'
    const { deletionTimestamp } = found.entry.object.metadata
    return deletionTimestamp !== undefined && hasFinalizer(found.entry, FOREGROUND) ? 'waiting' : 'alive'
  }

  /**
   * Returns true if the object with the owner's name is corrupt in the store. It cannot be read, so it is unknown
   * whether its UID matches the reference.
   */
  #isDamaged(kind: ResourceDefinition, owner: OwnerReference, { object }: Entry): boolean {
    const key = keyOf(kind.namespaced ? object.metadata.namespace : undefined, owner.name)
    return this.#core.store.damaged.find(storageName(kind), key) !== undefined
  }

  #find(owner: OwnerReference, dependent: Entry): { resource: string; entry: Entry } | undefined {
    const kind = this.#core.registry.findKind(owner)
    if (kind === undefined) return undefined
    const { namespace } = dependent.object.metadata
    const resource = storageName(kind)
    const entry = this.#core.store.get(resource, keyOf(kind.namespaced ? namespace : undefined, owner.name))
    return entry?.object.metadata.uid === owner.uid ? { resource, entry } : undefined
  }

  *#deleteDependents(definition: ResourceDefinition, owner: Entry): Steps {
    const { uid } = owner.object.metadata
    let blocked = false
    for (const address of this.#graph.dependentsOf(uid)) {
      const { resource, key } = splitAddress(address)
      const dependent = this.#core.store.get(resource, key)
      if (dependent === undefined) continue
      if (ownersOf(dependent).some((owned) => owned.uid === uid && owned.blockOwnerDeletion === true)) blocked = true
      this.#queue.add(address)
    }
    if (!blocked) yield* this.#removeFinalizer(definition, owner, FOREGROUND)
  }

  *#orphanDependents(definition: ResourceDefinition, owner: Entry): Steps {
    const { uid } = owner.object.metadata
    const dependents = new Set(this.#graph.dependentsOf(uid))
    for (const address of dependents) {
      const { resource, key } = splitAddress(address)
      const dependent = this.#core.store.get(resource, key)
      const kind = this.#core.registry.findStored(resource)
      if (dependent !== undefined && kind !== undefined)
        yield* this.#dropOwners(kind, dependent, (ref) => ref.uid === uid)
      yield
    }
    const resource = storageName(definition)
    // While this task was paused, the owner may have changed, or gained a new dependent that would be deleted with it.
    const isSettled =
      this.#core.store.get(resource, owner.key) === owner &&
      this.#graph.dependentsOf(uid).every((address) => dependents.has(address))
    if (isSettled) yield* this.#removeFinalizer(definition, owner, ORPHAN)
    else this.#queue.add(addressOf(resource, owner.key))
  }

  *#dropOwners(
    definition: ResourceDefinition,
    entry: Entry,
    isDropped: (owner: OwnerReference, index: number) => boolean,
  ): Steps {
    const object = entry.copy()
    const kept = ownersOf(entry).filter((owner, index) => !isDropped(owner, index))
    if (kept.length > 0) object.metadata.ownerReferences = kept
    else delete object.metadata.ownerReferences
    yield* this.#writes.update(definition, entry, object)
  }

  *#removeFinalizer(definition: ResourceDefinition, entry: Entry, finalizer: string): Steps {
    const object: StoredObject = entry.copy()
    const kept = (object.metadata.finalizers ?? []).filter((name) => name !== finalizer)
    if (kept.length > 0) object.metadata.finalizers = kept
    else delete object.metadata.finalizers
    yield* this.#writes.update(definition, entry, object)
  }

  *#delete(definition: ResourceDefinition, entry: Entry, fallback: 'Foreground' | 'Background'): Steps {
    // The object's own finalizers determine the propagation policy.
    const own = hasFinalizer(entry, ORPHAN) ? 'Orphan' : hasFinalizer(entry, FOREGROUND) ? 'Foreground' : fallback
    const { uid, resourceVersion } = entry.object.metadata
    yield* this.#writes.delete(definition, entry, { propagationPolicy: own, uid, resourceVersion })
  }
}

function hasFinalizer(entry: Entry, finalizer: string): boolean {
  return entry.object.metadata.finalizers?.includes(finalizer) ?? false
}

/** Reports whether the object's deletion is waiting for the garbage collector. */
function isHeld(entry: Entry): boolean {
  if (!entry.text.includes('"deletionTimestamp"')) return false
  return (
    entry.object.metadata.deletionTimestamp !== undefined &&
    (hasFinalizer(entry, ORPHAN) || hasFinalizer(entry, FOREGROUND))
  )
}
