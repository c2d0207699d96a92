/**
 * Manages the lifecycle of CRDs: accepts or rejects their names, serves their resources immediately, and stops serving
 * them once the CRD is removed.
 * When a CRD is deleted, `delete-object.ts` sets its `deletionTimestamp` and adds the cleanup finalizer. This class
 * then deletes its custom resources. When the last one is gone, it removes the finalizer, and also the CRD unless
 * another finalizer remains.
 */

import { type Steps, step } from '../../../base/steps.ts'
import { deleteAll } from '../gc/delete-all.ts'
import { TaskQueue } from '../gc/task-queue.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import type { Entry, StoreEvent } from '../store/entry.ts'
import { type Core, formatTime } from './core.ts'
import { CRD_CLEANUP, CRD_RESOURCE, type CrdCondition, setCrdCondition } from './crd-conditions.ts'
import { type CrdModules, loadCrdModules } from './crd-strategy.ts'
import { deleteObject } from './delete-object.ts'
import { storageName } from './kind-traits.ts'
import type { StoredObject } from './resource-definition.ts'

export class CrdLifecycle {
  #modules: CrdModules | undefined
  #loading: Promise<CrdModules> | undefined
  #deletions: TaskQueue | undefined
  /** The serialized spec that is being served, by CRD name. */
  readonly #served = new Map<string, string>()

  /** Loads the code that validates and serves CRDs. It must have resolved before a CRD is written. */
  async load(): Promise<void> {
    this.#loading ??= loadCrdModules()
    this.#modules = await this.#loading
  }

  modules(): CrdModules {
    if (this.#modules === undefined) throw new Error('a CRD is written before the code for it is loaded')
    return this.#modules
  }

  /** Serves the stored CRDs and watches for changes. */
  async start(core: Core): Promise<void> {
    const crds = [...core.store.collection(CRD_RESOURCE).entries()]
    if (crds.length > 0) await this.load()
    this.#deletions = new TaskQueue(
      (name) => this.#deleteInstances(core, name),
      (error, name) => core.onError(error, `deletion of all ${name}`),
    )
    core.store.onEvent((event) => this.#onEvent(core, event))
    for (const entry of crds) this.#sync(core, entry.key)
  }

  stop(): void {
    this.#deletions?.stop()
  }

  #onEvent(core: Core, event: StoreEvent): void {
    if (event.resource === CRD_RESOURCE) {
      if (event.type === 'DELETED') this.#withdraw(core, event.entry)
      else this.#sync(core, event.entry.key)
    } else if (event.type === 'DELETED' && this.#served.has(event.resource)) {
      this.#finish(core, event.resource)
    }
  }

  /** Reconciles a CRD. It is read from the store, because it may have changed since the event that caused this call. */
  #sync(core: Core, name: string): void {
    const entry = core.store.get(CRD_RESOURCE, name)
    if (entry === undefined) return
    const crd = entry.copy()
    const accepted = acceptNames(core, crd)
    if (accepted) this.#serve(core, crd)
    if (JSON.stringify(crd['status']) !== JSON.stringify(entry.object['status'])) {
      core.store.put(CRD_RESOURCE, name, crd, entry)
    }
    if (crd.metadata.deletionTimestamp !== undefined) this.#deletions?.add(name)
  }

  #serve(core: Core, crd: StoredObject): void {
    const { name } = crd.metadata
    const spec = JSON.stringify(crd['spec'])
    if (this.#served.get(name) === spec) return
    core.registry.register(name, this.modules().definitionsOfCrd(crd))
    // End open watches, because they still convert objects with the old schema.
    if (this.#served.has(name)) core.watches.endAll(name)
    this.#served.set(name, spec)
  }

  #withdraw(core: Core, entry: Entry): void {
    this.#served.delete(entry.key)
    core.registry.unregister(entry.key)
    core.watches.endAll(entry.key)
    // Another CRD may have been waiting for the names that are now free.
    for (const { key } of core.store.collection(CRD_RESOURCE).entries()) {
      if (!this.#served.has(key)) this.#sync(core, key)
    }
  }

  *#deleteInstances(core: Core, name: string): Steps {
    // Since this task was queued, the CRD may have been removed, or even created again.
    if (core.store.get(CRD_RESOURCE, name)?.object.metadata.deletionTimestamp === undefined) return
    const definition = core.registry.findStored(name)
    // These deletions do not pass admission `[k8s CRD finalizer]`.
    if (definition !== undefined)
      yield* deleteAll(core, definition, '', (entry) => step(deleteObject(core, definition, entry)))
    this.#finish(core, name)
  }

  /** Finishes the deletion of a CRD after its last instance is gone. */
  #finish(core: Core, name: string): void {
    const entry = core.store.get(CRD_RESOURCE, name)
    if (entry === undefined || entry.object.metadata.deletionTimestamp === undefined) return
    if (core.store.collection(name).size > 0) return
    const crd = entry.copy()
    const finalizers = (crd.metadata.finalizers ?? []).filter((finalizer) => finalizer !== CRD_CLEANUP)
    if (finalizers.length === (crd.metadata.finalizers ?? []).length && finalizers.length > 0) return
    if (finalizers.length === 0) {
      delete crd.metadata.finalizers
      core.store.remove(CRD_RESOURCE, entry, crd)
    } else {
      crd.metadata.finalizers = finalizers
      core.store.put(CRD_RESOURCE, name, crd, entry)
    }
  }
}

/** Sets a CRD's conditions and `acceptedNames` in place. Returns true if its resource may be served. */
function acceptNames(core: Core, crd: StoredObject): boolean {
  const spec = isObject(crd['spec']) ? crd['spec'] : {}
  const names = isObject(spec['names']) ? spec['names'] : {}
  const clash = findClash(core, crd.metadata.name, String(spec['group']), names)
  const time = formatTime(core.now())
  const [accepted, established] = conditionsFor(clash)
  setCrdCondition(crd, accepted, time)
  const before = isEstablished(crd)
  // An established CRD stays established despite a name conflict, because instances of it may exist.
  if (clash === undefined || !before) setCrdCondition(crd, established, time)
  if (clash === undefined) crd['status'] = { ...(crd['status'] as JsonObject), acceptedNames: names }
  return clash === undefined || before
}

function isEstablished(crd: StoredObject): boolean {
  const status = crd['status'] as { conditions?: CrdCondition[] } | undefined
  return status?.conditions?.some(({ type, status: state }) => type === 'Established' && state === 'True') ?? false
}

function conditionsFor(clash: Clash | undefined): [CrdCondition, CrdCondition] {
  if (clash === undefined) {
    return [
      { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' },
      {
        type: 'Established',
        status: 'True',
        reason: 'InitialNamesAccepted',
        message: 'the initial names have been accepted',
      },
    ]
  }
  return [
    { type: 'NamesAccepted', status: 'False', reason: clash.reason, message: `"${clash.name}" is already in use` },
    { type: 'Established', status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' },
  ]
}

interface Clash {
  readonly name: string
  readonly reason: string
}

/**
 * Returns the first name of a CRD that another resource in its group already uses. Resource names (plural, singular and
 * short) must be unique within a group, and so must kinds and list kinds.
 */
function findClash(core: Core, crdName: string, group: string, names: JsonObject): Clash | undefined {
  const others = core.registry.all().filter((other) => other.group === group && storageName(other) !== crdName)
  const resources = new Set(others.flatMap((other) => [other.plural, other.singular, ...other.shortNames]))
  const kinds = new Set(others.flatMap((other) => [other.kind, other.listKind]))
  const shortNames = Array.isArray(names['shortNames']) ? names['shortNames'] : []
  const wanted: Array<[unknown, string, ReadonlySet<string>]> = [
    [names['plural'], 'PluralConflict', resources],
    [names['singular'], 'SingularConflict', resources],
    ...shortNames.map((name): [unknown, string, ReadonlySet<string>] => [name, 'ShortNamesConflict', resources]),
    [names['kind'], 'KindConflict', kinds],
    [names['listKind'], 'ListKindConflict', kinds],
  ]
  const clash = wanted.find(([name, , taken]) => typeof name === 'string' && taken.has(name))
  return clash === undefined ? undefined : { name: String(clash[0]), reason: clash[1] }
}
