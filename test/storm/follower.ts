/**
 * A client that lists and watches like an informer, across dropped connections and killed servers. It records the events it receives so
 * that they can be checked.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ConfigMap } from '../../src/api/builtin/core.ts'
import { judgeStream, type SeenEvent } from '../support/checks/watch-invariants.ts'
import type { StormClient } from './client.ts'
import type { Ledger } from './ledger.ts'

/** A gapless sequence of events, which may span several connections. */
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
  /** The path of the list. */
  readonly path: string
  readonly query?: string
  /** If unset, it follows all objects, and the events it receives count as much as responses. */
  readonly selects?: (object: ConfigMap) => boolean
  readonly ledger: Ledger
  readonly random: () => number
}

const GONE = 410

export class Follower {
  /** How often it resumed a watch, and how often it had to start over. */
  resumed = 0
  relisted = 0
  readonly #options: FollowerOptions
  readonly #held = new Map<string, ConfigMap>()
  #stretches: Stretch[] = []
  /** Zero until it has received any state. */
  #revision = 0

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  /** Follows the list until the server is gone. */
  async follow(client: StormClient): Promise<void> {
    try {
      for (;;) {
        if (this.#revision === 0) await this.#list(client)
        else this.resumed += 1
        await this.#watch(client)
      }
    } catch {
      // The connection ended with the server. The caller knows when a new server is available.
    }
  }

  /** The revision that its local state corresponds to. */
  get revision(): number {
    return this.#revision
  }

  /** Compares its local state with the server's objects. */
  compare(items: readonly ConfigMap[]): string[] {
    const { name, selects = () => true } = this.#options
    const there = new Map(items.filter(selects).map((object) => [object.metadata.name ?? '', object]))
    return [...new Set([...there.keys(), ...this.#held.keys()])]
      .filter((key) => !isDeepStrictEqual(there.get(key), this.#held.get(key)))
      .map((key) => `${name}: holds ${shown(this.#held.get(key))} of ${key}, which is ${shown(there.get(key))}`)
  }

  /** Compares the events it received with the responses that other clients got, then discards the events. */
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

  /** Watches until the connection is cut, which it sometimes does itself. */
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
