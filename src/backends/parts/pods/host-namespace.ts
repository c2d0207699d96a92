/**
 * Provides cached reads of members' objects in one namespace of the host cluster. The cache can be discarded at any
 * time, because all state is on the host.
 */
import { EVENTS, type KubeEvent } from '../../../api/builtin/core.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { createInformer, type Informer } from '../../../kube/cache/informer.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import type { Log } from '../../../kube/log.ts'

export interface HostDeps {
  readonly client: KubeClient
  readonly clock: Clock
  readonly log: Log
}

interface HostNamespaceOptions extends HostDeps {
  readonly kinds: readonly ResourceType[]
}

export const instanceUidOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[Label.instanceUid]

const BY_INSTANCE = 'instance'

export class HostNamespace {
  readonly client: KubeClient
  readonly name: string
  readonly #kinds: readonly ResourceType[]
  readonly #informers: ReadonlyMap<ResourceType, Informer<KubeObject>>
  readonly #stop = new AbortController()
  #starting: Promise<void> | undefined

  constructor({ client, clock, log, kinds }: HostNamespaceOptions, name: string, onChange: (instance: string) => void) {
    this.client = client
    this.name = name
    this.#kinds = kinds
    const indexes = { [BY_INSTANCE]: (object: KubeObject) => [instanceUidOf(object) ?? []].flat() }
    const options = { namespace: name, labelSelector: Label.instanceUid, indexes, clock, log }
    this.#informers = new Map(this.#kinds.map((type) => [type, createInformer(client, type, options)]))
    for (const informer of this.#informers.values()) {
      informer.on(({ object }) => {
        const instance = object.metadata.labels?.[Label.cluster]
        if (instance !== undefined) onChange(instance)
      })
    }
  }

  /**
   * Starts the informers on the first call, and waits until their caches are filled.
   * @throws KubeError if a list fails, such as Forbidden when the operator has no rights in the namespace.
   */
  start(): Promise<void> {
    this.#starting ??= this.#start().catch((error: unknown) => {
      this.#starting = undefined
      throw error
    })
    return this.#starting
  }

  async #start(): Promise<void> {
    // Each kind is listed once before the informers start, because they would retry a missing permission forever.
    for (const type of this.#kinds) await this.client.list(type, { namespace: this.name, limit: 1 })
    await Promise.all([...this.#informers.values()].map((informer) => informer.start(this.#stop.signal)))
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await Promise.all([...this.#informers.values()].map((informer) => informer.stopped()))
  }

  /** Returns the object with this name, without checking who owns it. A cache miss is confirmed with the API server. */
  async find<T extends KubeObject>(type: ResourceType<T>, name: string): Promise<T | undefined> {
    const cached = this.#informer(type).get(this.name, name)
    return cached ?? (await getIfPresent(this.client, type, { namespace: this.name, name }))
  }

  /** Returns the member's cached objects of one kind, sorted by name. The result may lag behind the API server. */
  cached<T extends KubeObject>(type: ResourceType<T>, instanceUid: string): T[] {
    const objects = this.#informer(type).byIndex(BY_INSTANCE, instanceUid)
    return objects.toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name))
  }

  /** Returns the objects of the watched kinds that have the member's label, read directly from the API server. */
  async listAll(instanceUid: string): Promise<KubeObject[]> {
    const options = { namespace: this.name, labelSelector: `${Label.instanceUid}=${instanceUid}` }
    const lists = await Promise.all(this.#kinds.map((type) => this.client.list(type, options)))
    return lists.flatMap(({ items }) => items)
  }

  /** Returns the Events about an object, newest first. */
  async events({ metadata }: KubeObject): Promise<KubeEvent[]> {
    const fieldSelector = `involvedObject.uid=${metadata.uid}`
    const { items } = await this.client.list(EVENTS, { namespace: this.name, fieldSelector })
    const time = (event: KubeEvent) => Date.parse(event.lastTimestamp ?? event.eventTime ?? '') || 0
    // Events within the same second are ordered by their place in the list. That works because their names end in a nanosecond timestamp.
    return items.toSorted((a, b) => time(a) - time(b)).reverse()
  }

  #informer<T extends KubeObject>(type: ResourceType<T>): Informer<T> {
    return this.#informers.get(type) as Informer<T>
  }
}
