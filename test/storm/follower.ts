/**
 * A client that follows a list as informers do, over connections that are cut and servers that are killed, and keeps what it
 * was told, so that it can be judged.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ConfigMap } from '../../src/api/builtin/core.ts'
import { judgeStream, type SeenEvent } from '../support/watch-law.ts'
import type { StormClient } from './client.ts'
import type { Ledger } from './ledger.ts'

/** What was told without a gap, over however many connections. */
interface Stretch {
  readonly from: number
  readonly events: SeenEvent[]
}

interface Told {
  readonly type: string
  readonly object: ConfigMap & { readonly code?: number }
}

export interface FollowerOptions {
  readonly name: string
  /** Of the list. */
  readonly path: string
  readonly query?: string
  /** Absent: it follows all objects, and what it is told is as good as an answer. */
  readonly selects?: (object: ConfigMap) => boolean
  readonly ledger: Ledger
  readonly random: () => number
}

const GONE = 410

export class Follower {
  /** How often it went on from where it was, and how often it had to begin anew. */
  resumed = 0
  relisted = 0
  readonly #options: FollowerOptions
  readonly #held = new Map<string, ConfigMap>()
  #stretches: Stretch[] = []
  /** 0: it knows nothing yet. */
  #revision = 0

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  /** Until the server is gone. */
  async follow(client: StormClient): Promise<void> {
    try {
      for (;;) {
        if (this.#revision === 0) await this.#list(client)
        else this.resumed += 1
        await this.#watch(client)
      }
    } catch {
      // The connection ended with the server; the caller knows when there is another.
    }
  }

  /** What it knows is the state of this revision. */
  get revision(): number {
    return this.#revision
  }

  /** What it holds against what there is. */
  compare(items: readonly ConfigMap[]): string[] {
    const { name, selects = () => true } = this.#options
    const there = new Map(items.filter(selects).map((object) => [object.metadata.name ?? '', object]))
    return [...new Set([...there.keys(), ...this.#held.keys()])]
      .filter((key) => !isDeepStrictEqual(there.get(key), this.#held.get(key)))
      .map((key) => `${name}: holds ${shown(this.#held.get(key))} of ${key}, which is ${shown(there.get(key))}`)
  }

  /** What it was told against what others were answered. Forgets it then. */
  judge(): string[] {
    const { name, selects = () => true, ledger } = this.#options
    const wrong = this.#stretches.flatMap(({ from, events }) => {
      const told = new Map(events.map(({ object }) => [revisionOf(object as ConfigMap), object]))
      const last = Math.max(from, ...told.keys())
      const missed = [...ledger.history]
        .filter(([revision, object]) => revision > from && revision <= last && selects(object))
        .filter(([revision, object]) => !isDeepStrictEqual(told.get(revision), object))
      return [
        ...judgeStream(events, { name, from: BigInt(from) }),
        ...missed.map(([revision, { metadata }]) => `${name}: was not told of ${metadata.name} at ${revision}`),
      ]
    })
    this.#stretches = [{ from: this.#revision, events: [] }]
    return wrong
  }

  async #list(client: StormClient): Promise<void> {
    const { path, query = '' } = this.#options
    const { revision, items } = await client.list(`${path}?${query}`)
    this.relisted += 1
    this.#held.clear()
    for (const object of items) this.#held.set(object.metadata.name ?? '', object)
    this.#stretches.push({ from: revision, events: [] })
    this.#reach(revision)
  }

  /** Until the connection is cut, by itself sometimes. */
  async #watch(client: StormClient): Promise<void> {
    const { path, query = '', random } = this.#options
    const from = `watch=1&allowWatchBookmarks=true&resourceVersion=${this.#revision}`
    let left = 20 + Math.floor(random() * 500)
    for await (const line of client.watch(`${path}?${from}&${query}`)) {
      const event = JSON.parse(line) as Told
      if (event.type === 'ERROR') {
        if (event.object.code !== GONE) throw new Error(`${this.#options.name} was told ${line}`)
        this.#revision = 0
        return
      }
      this.#take(event)
      left -= 1
      if (left === 0) return
    }
  }

  #take({ type, object }: Told): void {
    const { name = '', uid = '' } = object.metadata
    const { ledger, selects } = this.#options
    this.#stretches.at(-1)?.events.push({ type, object })
    this.#reach(revisionOf(object))
    if (type === 'BOOKMARK') return
    if (type === 'DELETED') this.#held.delete(name)
    else this.#held.set(name, object)
    if (selects !== undefined) return
    if (type === 'DELETED') ledger.seeDeleted(uid)
    else ledger.see(object)
  }

  #reach(revision: number): void {
    this.#revision = revision
    this.#options.ledger.raise(revision)
  }
}

const revisionOf = ({ metadata }: ConfigMap): number => Number(metadata.resourceVersion)
const shown = (object: ConfigMap | undefined): string =>
  object === undefined ? 'nothing' : `revision ${object.metadata.resourceVersion}`
