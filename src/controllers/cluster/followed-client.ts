/**
 * A client that tracks which of its watches are open. A cache without an open watch may be stale, and must not be trusted.
 */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { KubeClient, WatchEvent, WatchOptions } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'

/** Servers end watches every few minutes; they are opened again at once. */
const RECONNECT_GRACE_MS = 5_000

export interface FollowedClient {
  readonly client: KubeClient
  /** Whether the kind's watch is open, or ended normally a moment ago. */
  isFollowing(type: ResourceType): boolean
  /** The monotonic time at which a long list last got a page. */
  lastPageAt(): number
}

interface Followed {
  open: number
  /** The monotonic time until which a watch that has ended still counts as open. */
  until: number
}

/** `changed` is called whenever the result of `isFollowing` may have changed. */
export function followClient(inner: KubeClient, clock: Clock, changed: () => void): FollowedClient {
  const kinds = new Map<string, Followed>()
  const of = ({ plural }: ResourceType): Followed => {
    const known = kinds.get(plural) ?? { open: 0, until: Number.NEGATIVE_INFINITY }
    kinds.set(plural, known)
    return known
  }
  async function* watch<T extends KubeObject>(
    type: ResourceType<T>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    const kind = of(type)
    let isOpen = false
    const opened = (): void => {
      isOpen = true
      kind.open += 1
      changed()
      options.opened?.()
    }
    let endedWell = false
    try {
      yield* inner.watch(type, { ...options, opened })
      endedWell = true
    } finally {
      if (isOpen) kind.open -= 1
      kind.until = endedWell && isOpen ? clock.monotonic() + RECONNECT_GRACE_MS : Number.NEGATIVE_INFINITY
      changed()
    }
  }
  let pageAt = Number.NEGATIVE_INFINITY
  const list: KubeClient['list'] = async (type, options) => {
    const page = await inner.list(type, options)
    if (options?.continue !== undefined) pageAt = clock.monotonic()
    return page
  }
  return {
    client: { ...inner, watch, list },
    lastPageAt: () => pageAt,
    isFollowing(type) {
      const { open, until } = of(type)
      return open > 0 || clock.monotonic() < until
    },
  }
}
