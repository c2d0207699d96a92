/** Tracks the open watches of a control plane. They share one bookmark timer and can be closed together. */
import type { WatchScope } from '../../../base/object-view.ts'

export interface OpenWatch {
  readonly scope: WatchScope
  /** Sends a BOOKMARK event with the current revision, if the client requested bookmarks. */
  bookmark(): void
  end(): void
}

/** The interval between BOOKMARK events, which is the same as in kube-apiserver `[k8s watch cache]`. */
const BOOKMARK_INTERVAL_MS = 60_000

export class WatchHub {
  readonly #open = new Set<OpenWatch>()
  #timer: NodeJS.Timeout | undefined
  #closed = false

  get size(): number {
    return this.#open.size
  }

  scopes(): WatchScope[] {
    return Array.from(this.#open, ({ scope }) => scope)
  }

  add(watch: OpenWatch): void {
    if (this.#closed) {
      watch.end()
      return
    }
    this.#open.add(watch)
    this.#timer ??= setInterval(() => this.#bookmarkAll(), BOOKMARK_INTERVAL_MS).unref()
  }

  remove(watch: OpenWatch): void {
    this.#open.delete(watch)
    if (this.#open.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  /** Ends the watches of one resource, as when its CRD is changed or deleted. Without an argument, it ends all watches. */
  endAll(storage?: string): void {
    for (const watch of [...this.#open]) {
      if (storage === undefined || watch.scope.resource === storage) watch.end()
    }
  }

  close(): void {
    this.#closed = true
    this.endAll()
    clearInterval(this.#timer)
  }

  #bookmarkAll(): void {
    for (const watch of this.#open) watch.bookmark()
  }
}
