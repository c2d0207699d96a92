/**
 * Deletes the contents of terminating namespaces, pods first. When nothing is left, it removes the `kubernetes`
 * finalizer and the namespace. Until then, the namespace's conditions report what remains.
 */

import type { Steps } from '../../../base/steps.ts'
import type { AdmissionChain } from '../admission/chain.ts'
import { ApiError } from '../errors.ts'
import type { Core } from '../registry/core.ts'
import { formatTime } from '../registry/core.ts'
import { isReadyToGo } from '../registry/delete-object.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { Entry } from '../store/entry.ts'
import { ControllerWrites } from './controller-writes.ts'
import { deleteAll } from './delete-all.ts'
import { type RemainingObject, remainingConditions } from './namespace-conditions.ts'
import { TaskQueue } from './task-queue.ts'

export class NamespaceCleaner {
  readonly #core: Core
  readonly #queue: TaskQueue
  readonly #terminating = new Set<string>()
  readonly #writes: ControllerWrites

  constructor(core: Core, admission: AdmissionChain) {
    this.#core = core
    this.#writes = new ControllerWrites(core, admission, 'namespace-controller')
    this.#queue = new TaskQueue(
      (name) => this.#clean(name),
      (error, name) => core.onError(error, `clean-up of namespace ${name}`),
    )
  }

  start(): void {
    const { store } = this.#core
    for (const entry of store.collection('namespaces').entries()) this.#onNamespace(entry)
    store.onEvent(({ type, resource, entry }) => {
      if (resource === 'namespaces') {
        if (type === 'DELETED') this.#terminating.delete(entry.key)
        else this.#onNamespace(entry)
      } else if (this.#terminating.size > 0) {
        const namespace = entry.key.split('/', 1)[0] ?? ''
        if (this.#terminating.has(namespace)) this.#queue.add(namespace)
      }
    })
  }

  stop(): void {
    this.#queue.stop()
  }

  #onNamespace(entry: Entry): void {
    if (entry.object.metadata.deletionTimestamp === undefined) return
    this.#terminating.add(entry.key)
    this.#queue.add(entry.key)
  }

  *#clean(name: string): Steps {
    const entry = this.#core.store.get('namespaces', name)
    const definition = this.#core.registry.findStored('namespaces')
    if (entry === undefined || definition === undefined) return
    if (entry.object.metadata.deletionTimestamp === undefined) return
    const kinds = this.#contentKinds()
    const pods = kinds.filter((kind) => storageName(kind) === 'pods')
    let refusals = yield* this.#deleteAll(pods, name)
    // Delete pods first, so that the objects they use outlive them `[k8s OrderedNamespaceDeletion]`.
    if ((yield* this.#left(pods, name)).length === 0) refusals = yield* this.#deleteAll(kinds, name)
    const left = yield* this.#left(kinds, name)
    if (!this.#terminating.has(name)) return
    if (left.length === 0) this.#finalize(definition, name)
    else this.#report(name, left, refusals)
    // Throwing the admission error makes the queue retry this namespace later.
    if (refusals[0] !== undefined) throw refusals[0]
  }

  #contentKinds(): ResourceDefinition[] {
    return [...this.#core.registry.stored()].filter(({ namespaced }) => namespaced)
  }

  /**
   * Deletes the namespace's objects of the given kinds. Returns, for each kind, the first error with which admission
   * refused a deletion.
   */
  *#deleteAll(kinds: readonly ResourceDefinition[], namespace: string): Steps<ApiError[]> {
    const refusals: ApiError[] = []
    for (const definition of kinds) {
      // While this task was paused, the namespace may have been finalized by hand and created again. Its new contents must not be deleted.
      if (!this.#terminating.has(namespace)) break
      try {
        const remove = (entry: Entry) => this.#writes.delete(definition, entry, { propagationPolicy: 'Background' })
        yield* deleteAll(this.#core, definition, `${namespace}/`, remove)
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        refusals.push(error)
      }
    }
    return refusals
  }

  *#left(kinds: readonly ResourceDefinition[], namespace: string): Steps<RemainingObject[]> {
    const left: RemainingObject[] = []
    for (const definition of kinds) {
      for (const { object } of this.#core.store.collection(storageName(definition)).entries(`${namespace}/`)) {
        left.push({ definition, object })
        yield
      }
    }
    return left
  }

  #finalize(definition: ResourceDefinition, name: string): void {
    const entry = this.#core.store.get('namespaces', name)
    if (entry === undefined) return
    const object = entry.copy()
    const spec = (object['spec'] ?? {}) as { finalizers?: string[] }
    const finalizers = (spec.finalizers ?? []).filter((finalizer) => finalizer !== 'kubernetes')
    if (finalizers.length === (spec.finalizers ?? []).length) return
    object['spec'] = finalizers.length > 0 ? { ...spec, finalizers } : {}
    this.#core.store.damaged.giveUpAll(`${name}/`)
    if (isReadyToGo(definition, object)) this.#core.store.remove('namespaces', entry, object)
    else this.#core.store.put('namespaces', name, object, entry)
  }

  #report(name: string, left: readonly RemainingObject[], refusals: readonly Error[]): void {
    const entry = this.#core.store.get('namespaces', name)
    if (entry === undefined) return
    const object = entry.copy()
    const status = (object['status'] ?? {}) as { conditions?: unknown[] }
    const conditions = remainingConditions(left, formatTime(this.#core.now()), status.conditions ?? [], refusals)
    if (JSON.stringify(conditions) === JSON.stringify(status.conditions)) return
    object['status'] = { ...status, conditions }
    this.#core.store.put('namespaces', name, object, entry)
  }
}
