/**
 * A Kubernetes API in memory. It does no I/O, so a run on a virtual clock depends only on its seed. It has preconditions, generations,
 * status writes, finalizers, owned objects and watches. It has no schemas: nothing is defaulted, pruned or validated.
 */

import { apiVersionOf, type ResourceType } from '../../../src/api/resource.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { memoize } from '../../../src/base/memoize.ts'
import { applyMergePatch } from '../../../src/embedded-kubernetes/control-plane/patch/merge-patch.ts'
import {
  fieldSelectorMatches,
  parseFieldSelector,
} from '../../../src/embedded-kubernetes/control-plane/selectors/field-selector.ts'
import { parseLabelSelector } from '../../../src/embedded-kubernetes/control-plane/selectors/label-selector.ts'
import type {
  DeleteOptions,
  KubeClient,
  ListOptions,
  ObjectRef,
  WatchOptions,
  WriteOptions,
} from '../../../src/kube/client/client.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { type Fence, fits, isFinalized } from './write-rules.ts'

// biome-ignore lint/suspicious/noExplicitAny: the server holds objects of any kind.
export type Stored = any

export interface Change {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly resource: string
  readonly object: Stored
  readonly old?: Stored
}

type Eviction = Omit<Change, 'type'> & { readonly type: 'EVICTED' }

interface Collection {
  readonly type: ResourceType
  readonly objects: Map<string, Stored>
  readonly history: Change[]
  readonly watches: Set<(change: Change) => void>
}

const copy = (value: unknown): Stored => JSON.parse(JSON.stringify(value))
const keyOf = (type: ResourceType, { namespace = 'default', name }: ObjectRef): string =>
  type.namespaced ? `${namespace}/${name}` : name
export const resourceOf = memoize(({ group, plural }: ResourceType): string => `${group}/${plural}`)
const isSame = (a: unknown, b: unknown): boolean => a === b || JSON.stringify(a) === JSON.stringify(b)

function matcher({ namespace, labelSelector = '', fieldSelector = '' }: ListOptions): (object: Stored) => boolean {
  const [labels, fields] = [parseLabelSelector(labelSelector), parseFieldSelector(fieldSelector)]
  return (object) =>
    (namespace === undefined || object.metadata.namespace === namespace) &&
    labels.matches(object.metadata.labels) &&
    fieldSelectorMatches(fields, object)
}

export function checkFence(object: Stored, fence: Fence): void {
  if (!fits(object, fence))
    throw new KubeError('Conflict', `${object.metadata.name} has been modified`, { status: 409, reason: 'Conflict' })
}

export class MemoryApiServer {
  protected readonly collections = new Map<string, Collection>()
  protected readonly clock: Clock
  #version = 0
  /** Called after each write, and for an eviction before it. */
  readonly listeners: ((change: Change | Eviction) => void)[] = []
  /** A client's request waits for the result. */
  latency: (type: ResourceType | undefined, isList: boolean) => unknown = () => undefined

  constructor(clock: Clock) {
    this.clock = clock
  }

  protected prepare?(type: ResourceType, object: Stored): void
  protected gracePeriod?(type: ResourceType, object: Stored, options: DeleteOptions): number

  protected raw(_path: string, _body: Stored): unknown {
    return { gitVersion: 'v1.36.0' }
  }

  #of(type: ResourceType): Collection {
    const known = this.collections.get(resourceOf(type))
    if (known !== undefined) return known
    this.collections.set(resourceOf(type), { type, objects: new Map(), history: [], watches: new Set() })
    return this.#of(type)
  }

  all(type: ResourceType): Stored[] {
    return [...this.#of(type).objects.values()]
  }

  get(type: ResourceType, ref: ObjectRef): Stored {
    const object = this.#of(type).objects.get(keyOf(type, ref))
    if (object !== undefined) return object
    throw new KubeError('NotFound', `${type.plural} "${ref.name}" not found`, {
      status: 404,
      reason: 'NotFound',
      kind: type.plural,
    })
  }

  #store(type: ResourceType, change: Change['type'], next: Stored): Stored {
    const { objects, history, watches } = this.#of(type)
    const key = keyOf(type, next.metadata)
    const object = { ...next, metadata: { ...next.metadata, resourceVersion: String(++this.#version) } }
    const event = { type: change, resource: resourceOf(type), object, old: objects.get(key) }
    if (change === 'DELETED') objects.delete(key)
    else objects.set(key, object)
    history.push(event)
    for (const listener of [...watches, ...this.listeners]) listener(event)
    return object
  }

  create(type: ResourceType, draft: object, options?: WriteOptions): Stored {
    const object = { ...copy(draft), apiVersion: apiVersionOf(type), kind: type.kind }
    const random = (): string => Math.random().toString(16).slice(2, 10)
    const { generateName, name = `${generateName}${random()}` } = object.metadata
    const creationTimestamp = formatTimestamp(this.clock.now())
    Object.assign(object.metadata, { name, uid: `${random()}-${random()}`, creationTimestamp, generation: 1 })
    if (this.#of(type).objects.has(keyOf(type, object.metadata)))
      throw new KubeError('AlreadyExists', `${type.plural} "${name}" already exists`, {
        status: 409,
        reason: 'AlreadyExists',
      })
    this.prepare?.(type, object)
    return options?.dryRun ? object : this.#store(type, 'ADDED', object)
  }

  patch(type: ResourceType, ref: ObjectRef, body: unknown, options?: WriteOptions): Stored {
    return this.#update(type, applyMergePatch(this.get(type, ref), copy(body)), options)
  }

  #update(type: ResourceType, asked: Stored, { subresource, dryRun }: WriteOptions = {}): Stored {
    const old = this.get(type, asked.metadata)
    checkFence(old, asked.metadata)
    const { uid, resourceVersion, creationTimestamp } = old.metadata
    // The status endpoint of a custom kind ignores metadata.
    const kept = type.group === CLUSTER_POOLS.group ? old.metadata : asked.metadata
    const next =
      subresource === 'status'
        ? { ...old, metadata: kept, status: asked.status }
        : { ...asked, apiVersion: old.apiVersion, kind: old.kind, status: old.status }
    const generation = old.metadata.generation + Number(!isSame(next.spec, old.spec))
    next.metadata = { ...next.metadata, uid, resourceVersion, creationTimestamp, generation }
    if (dryRun) return next
    if (Object.keys({ ...old, ...next }).every((field) => isSame(next[field], old[field]))) return old
    return isFinalized(next) ? this.#remove(type, next) : this.#store(type, 'MODIFIED', next)
  }

  delete(type: ResourceType, ref: ObjectRef, options: DeleteOptions = {}): Stored {
    const object = this.get(type, ref)
    checkFence(object, options)
    const { metadata } = object
    const grace = this.gracePeriod?.(type, object, options) ?? 0
    if (grace === 0 && !metadata.finalizers?.length) return this.#remove(type, object)
    if (metadata.deletionGracePeriodSeconds <= grace) return object
    const deletionTimestamp = formatTimestamp(this.clock.now() + grace * 1000)
    const deleting = { ...metadata, deletionTimestamp, deletionGracePeriodSeconds: grace }
    return this.#store(type, 'MODIFIED', { ...object, metadata: deleting })
  }

  #remove(type: ResourceType, object: Stored): Stored {
    const last = this.#store(type, 'DELETED', object)
    if (type.plural === 'pods') return last
    for (const { type: dependent } of this.collections.values())
      for (const { metadata } of this.all(dependent))
        if (metadata.ownerReferences?.some(({ uid }: Stored) => uid === object.metadata.uid))
          this.delete(dependent, metadata)
    return last
  }

  async *#watch(type: ResourceType, options: WatchOptions): AsyncGenerator<Stored> {
    const { history, watches } = this.#of(type)
    const matches = matcher(options)
    const since = Number(options.resourceVersion ?? this.#version)
    const queue = history.filter(({ object }) => Number(object.metadata.resourceVersion) > since && matches(object))
    let wake = (): void => undefined
    const listener = (change: Change): void => {
      if (matches(change.object)) queue.push(change)
      wake()
    }
    watches.add(listener)
    options.signal?.addEventListener('abort', () => wake(), { once: true })
    options.opened?.()
    try {
      while (!options.signal?.aborted) {
        const change = queue.shift()
        if (change) yield { type: change.type, object: change.object }
        else await new Promise<void>((resolve) => (wake = resolve))
      }
    } finally {
      watches.delete(listener)
    }
  }

  /** `before` runs before each request. It may throw, for a process that has died or a permission that is missing. */
  client(before: (type?: ResourceType) => void = () => undefined): KubeClient {
    const call = async (type: ResourceType | undefined, respond: () => unknown, isList = false): Promise<Stored> => {
      await this.latency(type, isList)
      before(type)
      return respond()
    }
    return {
      get: (type, ref) => call(type, () => this.get(type, ref)),
      list: (type, options = {}) =>
        call(
          type,
          () => ({ items: this.all(type).filter(matcher(options)), resourceVersion: String(this.#version) }),
          true,
        ),
      watch: (type, options) => this.#watch(type, options),
      create: (type, object, options) => call(type, () => this.create(type, object, options)),
      replace: (type, object, options) => call(type, () => this.#update(type, copy(object), options)),
      patch: (type, ref, { type: how, body }, options) =>
        call(type, () =>
          how === 'apply' && !this.#of(type).objects.has(keyOf(type, ref))
            ? this.create(type, body as object)
            : this.patch(type, ref, body, options),
        ),
      delete: (type, ref, options) => call(type, () => this.delete(type, ref, options)),
      raw: (_method, path, body) => call(undefined, () => this.raw(path, body)),
    }
  }
}
