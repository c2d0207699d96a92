/**
 * Tracks the writes that a controller has made but that its informer does not show yet. A controller that ignored them
 * would create duplicates, or count objects that it has deleted.
 *
 * - Call `expectCreated` or `expectDeleted` BEFORE the write, because the watch event can arrive before the response.
 * - Call `settled` with the response to a create, whose UID and resourceVersion identify the object.
 * - Call `withdraw` if the write has definitely failed.
 * - `pending` and `satisfied` first drop the writes that the cache shows or that have timed out.
 *
 * A write whose response was lost (`Unreachable`, `Timeout`) stays expected until it appears or times out.
 */
import type { KubeObject } from '../../api/resource.ts'
import type { Clock } from '../clock.ts'
import { keyOf } from '../object-key.ts'
import { compareResourceVersions } from './resource-version.ts'

/** The part of an informer that is needed to check whether a write is visible. */
export interface ExpectationCache {
  get(namespace: string | undefined, name: string): Readonly<KubeObject> | undefined
  lastResourceVersion(): string
}

interface ExpectedObject {
  /** The object's kind, which selects the cache to check. */
  readonly kind: string
  readonly namespace?: string | undefined
  readonly name: string
  /** The object's UID. A delete always has it, and a create has it once the response has arrived. */
  readonly uid?: string | undefined
}

export interface Expectation extends ExpectedObject {
  readonly change: 'created' | 'deleted'
  readonly resourceVersion?: string
  /** The time at which the expectation times out, on the monotonic clock. */
  readonly deadline: number
}

export interface Expectations {
  expectCreated(owner: string, object: ExpectedObject): void
  expectDeleted(owner: string, object: ExpectedObject & { readonly uid: string }): void
  settled(owner: string, kind: string, answer: KubeObject): void
  withdraw(owner: string, object: ExpectedObject): void
  /** Returns the owner's writes that the cache does not show yet. */
  pending(owner: string): readonly Expectation[]
  satisfied(owner: string): boolean
  /**
   * Returns the time until the owner's first pending write times out. A controller uses it as its requeue delay, in
   * case no event arrives.
   */
  waitMs(owner: string): number | undefined
  /** Drops all expectations of an owner that has been deleted. */
  forget(owner: string): void
}

interface ExpectationsOptions {
  readonly caches: Readonly<Record<string, ExpectationCache>>
  readonly clock: Clock
  /** How long a write stays expected before the controller trusts its cache again. The default is 60 seconds. */
  readonly timeoutMs?: number
}

const DEFAULT_TIMEOUT_MS = 60_000

type Entries = Map<string, Expectation>

const entryKey = (object: ExpectedObject): string => `${object.kind}/${keyOf(object.namespace, object.name)}`

function createdIsVisible(expected: Expectation, cache: ExpectationCache): boolean {
  const seen = cache.get(expected.namespace, expected.name)
  if (seen !== undefined && (expected.uid === undefined || seen.metadata.uid === expected.uid)) return true
  // The object may have been created and deleted again before this check. The create has still been seen if the cache
  // has reached the resourceVersion of its response.
  const order = compareResourceVersions(cache.lastResourceVersion(), expected.resourceVersion)
  return order !== undefined && order >= 0
}

/** Reports whether the cache shows the deletion. A deletionTimestamp is enough, because a finalizer may keep the object for a long time. */
function deletedIsVisible(expected: Expectation, cache: ExpectationCache): boolean {
  const seen = cache.get(expected.namespace, expected.name)
  return seen?.metadata.uid !== expected.uid || seen?.metadata.deletionTimestamp !== undefined
}

class OwnerExpectations implements Expectations {
  readonly #owners = new Map<string, Entries>()
  readonly #caches: ExpectationsOptions['caches']
  readonly #clock: Clock
  readonly #timeoutMs: number

  constructor(options: ExpectationsOptions) {
    this.#caches = options.caches
    this.#clock = options.clock
    this.#timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS
  }

  expectCreated(owner: string, object: ExpectedObject): void {
    this.#record(owner, 'created', object)
  }

  expectDeleted(owner: string, object: ExpectedObject & { readonly uid: string }): void {
    this.#record(owner, 'deleted', object)
  }

  settled(owner: string, kind: string, answer: KubeObject): void {
    const { namespace, name, uid, resourceVersion } = answer.metadata
    const entries = this.#owners.get(owner)
    const key = entryKey({ kind, namespace, name })
    const held = entries?.get(key)
    if (entries === undefined || held?.change !== 'created') return
    entries.set(key, { ...held, uid, ...(resourceVersion === undefined ? {} : { resourceVersion }) })
  }

  withdraw(owner: string, object: ExpectedObject): void {
    this.#owners.get(owner)?.delete(entryKey(object))
    this.#dropEmpty(owner)
  }

  pending(owner: string): readonly Expectation[] {
    const entries = this.#owners.get(owner)
    if (entries === undefined) return []
    for (const [key, expected] of entries) {
      if (expected.deadline <= this.#clock.monotonic() || this.#isVisible(expected)) entries.delete(key)
    }
    this.#dropEmpty(owner)
    return [...entries.values()]
  }

  satisfied(owner: string): boolean {
    return this.pending(owner).length === 0
  }

  waitMs(owner: string): number | undefined {
    const deadlines = this.pending(owner).map(({ deadline }) => deadline)
    return deadlines.length === 0 ? undefined : Math.min(...deadlines) - this.#clock.monotonic()
  }

  forget(owner: string): void {
    this.#owners.delete(owner)
  }

  #record(owner: string, change: Expectation['change'], object: ExpectedObject): void {
    const { kind, namespace, name, uid } = object
    if (this.#caches[kind] === undefined) throw new RangeError(`expectations have no cache for the kind ${kind}`)
    const entries = this.#owners.getOrInsert(owner, new Map<string, Expectation>())
    const deadline = this.#clock.monotonic() + this.#timeoutMs
    entries.set(entryKey(object), { change, kind, namespace, name, uid, deadline })
  }

  #isVisible(expected: Expectation): boolean {
    const cache = this.#caches[expected.kind]
    if (cache === undefined) return true
    return expected.change === 'created' ? createdIsVisible(expected, cache) : deletedIsVisible(expected, cache)
  }

  #dropEmpty(owner: string): void {
    if (this.#owners.get(owner)?.size === 0) this.#owners.delete(owner)
  }
}

export function createExpectations(options: ExpectationsOptions): Expectations {
  return new OwnerExpectations(options)
}
