/** A collection that is computed once for all of its readers, and only while it has any. */

import type { Words } from '../../base/filter-by-words.ts'
import type { Principal } from '../../core/access/principal.ts'
import type { HttpDeps } from '../deps.ts'

export interface Entry {
  /** What the filters of Events look at. */
  readonly event?: { readonly warning: boolean; readonly words: Words }
  readonly name: string
  /** The pool or cluster that it belongs to, for readers that narrow the collection. */
  readonly pool?: string | undefined
  readonly cluster?: string | undefined
  /** The item's JSON for this principal, or undefined if the principal may not see it. */
  show(principal: Principal): string | undefined
}

export interface Source {
  /** Calls `changed` whenever `read` might return something else, and once at the start when it can be read. */
  watch(changed: () => void, signal: AbortSignal): void
  /** Returns undefined while the data is not there yet. */
  read(): readonly Entry[] | undefined | Promise<readonly Entry[]>
}

export interface Feed {
  /** Undefined before the first read. The array is replaced, never changed. */
  entries(): readonly Entry[] | undefined
  leave(): void
}

export interface Feeds {
  /** Joins the feed with this key, and starts it from `open` if it has no readers yet. */
  join(key: string, open: () => Source, onChange: () => void): Feed
}

/** After each read a feed rests for a multiple of the time that it took, so a busy collection takes a bounded share of a core. */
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
      const feed = feeds.get(key) ?? start(deps, key, open())
      feeds.set(key, feed)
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
    // An informer replays its objects to a new listener, and all of them belong into one read.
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
