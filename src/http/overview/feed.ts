/**
 * Keeps a collection of the overview, such as the pools or leases, up to date as a feed. A feed is computed once for
 * all of its readers, and only while it has any.
 */

import type { Words } from '../../base/filter-by-words.ts'
import type { Principal } from '../../core/access/principal.ts'
import type { HttpDeps } from '../deps.ts'

export interface Entry {
  /** The fields that the `warnings` and `filter` query parameters test. Only entries for Events have them. */
  readonly event?: { readonly warning: boolean; readonly words: Words }
  readonly name: string
  /** The pool that the item belongs to. Readers can narrow a collection by this field or by `cluster`. */
  readonly pool?: string | undefined
  readonly cluster?: string | undefined
  /** Returns the item's JSON for this caller, or undefined if the caller may not see the item. */
  show(principal: Principal): string | undefined
}

export interface Source {
  /** Calls `changed` once the source can first be read, and then whenever the result of `read` may have changed, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): void
  /** Returns the current entries, or undefined while the data has not been loaded yet. */
  read(): readonly Entry[] | undefined | Promise<readonly Entry[]>
}

export interface Feed {
  /** Returns the latest entries, or undefined before the first read. Each read produces a new array and leaves the old one unchanged. */
  entries(): readonly Entry[] | undefined
  leave(): void
}

export interface Feeds {
  /** Adds a reader to the feed with this key. If it is the first reader, the feed is started with the source that `open` returns. */
  join(key: string, open: () => Source, onChange: () => void): Feed
}

/**
 * After each read, a feed pauses for `factor` times as long as the read took, within these bounds. That limits the CPU
 * time that a busy collection takes.
 */
const REST = { factor: 20, leastMs: 150, mostMs: 5_000 }

interface Running {
  entries?: readonly Entry[] | undefined
  readonly readers: Set<() => void>
  readonly stopping: AbortController
}

type Deps = Pick<HttpDeps, 'clock' | 'log'>

export function createFeeds(deps: Deps): Feeds {
  const feeds = new Map<string, Running>()
  return {
    join(key, open, onChange) {
      const feed = feeds.getOrInsertComputed(key, () => start(deps, key, open()))
      feed.readers.add(onChange)
      return {
        entries: () => feed.entries,
        leave() {
          if (!feed.readers.delete(onChange) || feed.readers.size > 0) return
          feed.stopping.abort()
          feeds.delete(key)
        },
      }
    },
  }
}

function start({ clock, log }: Deps, key: string, source: Source): Running {
  const feed: Running = { readers: new Set(), stopping: new AbortController() }
  const { signal } = feed.stopping
  let isStale = false
  let isBusy = false
  const refresh = async (): Promise<void> => {
    // Wait one tick, so that the objects that an informer replays to a new listener cause only one read.
    await Promise.resolve()
    while (isStale && !signal.aborted) {
      isStale = false
      const began = clock.monotonic()
      feed.entries = await source.read()
      for (const reader of feed.readers) reader()
      const restMs = (clock.monotonic() - began) * REST.factor
      await clock.after(Math.min(Math.max(restMs, REST.leastMs), REST.mostMs), signal)
    }
    isBusy = false
  }
  const run = (): void => {
    refresh().catch(async (error: unknown) => {
      log.warn({ collection: key, err: error }, 'a collection of the overview could not be read')
      isStale = true
      await clock.after(REST.mostMs, signal)
      run()
    })
  }
  source.watch(() => {
    isStale = true
    if (isBusy) return
    isBusy = true
    run()
  }, signal)
  return feed
}
