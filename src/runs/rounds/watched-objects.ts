/** Watches the nodes and pods of a cluster that a round has reached. Of a sound pod it keeps only the name, so that a hundred clusters fit in memory. */

import { NODES, type Node } from '../../api/builtin/node.ts'
import { PODS, type TrimmedPod } from '../../api/builtin/pod.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { errorMessage } from '../../base/error-message.ts'
import { CacheSize } from '../../controllers/cluster/cache-size.ts'
import { type FollowedClient, followClient } from '../../controllers/cluster/followed-client.ts'
import { trimNode, trimToName } from '../../controllers/cluster/trim.ts'
import { createPodTrimmer } from '../../controllers/cluster/trim-pod.ts'
import { MAX_OUTAGE_MS } from '../../core/maintain/record/run-life.ts'
import { isInDoubt } from '../../core/maintain/rounds/failing-workloads.ts'
import type { Trouble } from '../../core/maintain/rounds/judge-cluster.ts'
import { createInformer, type Informer } from '../../kube/cache/informer.ts'
import type { RunCluster } from '../caller.ts'

/** How long an answer may take before the cluster counts as silent. */
export const MAX_ANSWER_MS = 30_000

interface Cache {
  readonly informer: Informer<KubeObject>
  /** The first error since the cache was last current. */
  failure?: { readonly error: unknown; readonly since: number } | undefined
}

export class WatchedObjects {
  readonly #cluster: RunCluster
  readonly #signal: AbortSignal
  readonly #followed: FollowedClient
  readonly #caches = new Map<string, Cache>()

  constructor(cluster: RunCluster, signal: AbortSignal) {
    this.#cluster = cluster
    this.#signal = signal
    this.#followed = followClient(cluster.client, cluster.clock, () => undefined)
  }

  /** Each kind is listed when it is first asked for. It is undefined until then, and while its watch is down. */
  get nodes(): readonly Node[] | undefined {
    return this.#current(NODES, () => trimNode)
  }

  get pods(): readonly TrimmedPod[] | undefined {
    return this.#current<TrimmedPod>(PODS, () => {
      const trim = createPodTrimmer()
      return (pod) => (isInDoubt(pod, this.#cluster.clock.now()) ? trim(pod) : (trimToName(pod) as TrimmedPod))
    })
  }

  /** The error for which a kind cannot be read. */
  get error(): unknown {
    return this.#failure?.error
  }

  /** A watch fails now and then, and its next attempt usually succeeds, so only a failure that goes on counts. */
  get silence(): Trouble | undefined {
    const now = this.#cluster.clock.now()
    const { error, since = now } = this.#failure ?? {}
    return now - since > MAX_ANSWER_MS
      ? { message: errorMessage(error), hasLasted: now - since > MAX_OUTAGE_MS }
      : undefined
  }

  /** A cache that is current again forgets its failure. */
  get #failure(): Cache['failure'] {
    for (const cache of this.#caches.values()) if (this.#isCurrent(cache)) cache.failure = undefined
    return [...this.#caches.values()].find(({ failure }) => failure)?.failure
  }

  #isCurrent({ informer }: Cache): boolean {
    return informer.hasSynced() && this.#followed.isFollowing(informer.type)
  }

  relist(): void {
    this.#followed.relist()
  }

  async stopped(): Promise<void> {
    await Promise.all([...this.#caches.values()].map(({ informer }) => informer.stopped()))
  }

  #current<T extends KubeObject>(type: ResourceType<T>, trimmer: () => (object: T) => T): readonly T[] | undefined {
    const cache = this.#caches.getOrInsertComputed(type.plural, () => this.#start(type, trimmer()))
    return this.#isCurrent(cache) ? (cache.informer.snapshot() as readonly T[]) : undefined
  }

  #start<T extends KubeObject>(type: ResourceType<T>, trim: (object: T) => T): Cache {
    const { clock } = this.#cluster
    const client = new CacheSize(() => undefined).clientFor(this.#followed.client, { trim, keep: (object) => object })
    const failed = (error: unknown): void => {
      cache.failure = { error, since: cache.failure?.since ?? clock.now() }
    }
    const cache: Cache = { informer: createInformer(client, type, { clock, hooks: { failed } }) }
    cache.informer.start(this.#signal).catch(failed)
    return cache
  }
}
