/**
 * Records the responses that writers got, and checks that a killed server still has that data.
 *
 * Any state of an object that appeared in a response to a write or a read must be durable. After the kill, the object must be in that
 * state, or in one that unacknowledged writes could have produced from it. Each of those writes is applied fully or not at all.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ConfigMap } from '../../src/api/builtin/core.ts'

/** The content of an object, as left by the last full write and the last patch after it. Marks identify writes. */
export interface Content {
  readonly whole: string
  readonly patch?: string
}

export interface Attempt {
  readonly kind: 'create' | 'update' | 'patch' | 'delete'
  readonly name: string
  readonly mark: string
  /** The UID of the target object, or unset for a new object. */
  readonly uid?: string
}

/** Returns a text of varying length up to 3 kB, so that a truncated write is detectable. */
const textOf = (mark: string): string =>
  `${mark} `.repeat(1 + ((mark.length * 7919 + mark.charCodeAt(mark.length - 1)) % 300))

export const dataOf = ({ whole, patch }: Content): Record<string, string> => ({
  whole,
  text: textOf(whole),
  ...(patch === undefined ? {} : { patch, patchText: textOf(patch) }),
})

/** Undefined if the object does not exist. The UID is unknown if no client has seen the object. */
type State = { readonly content: Content; readonly uid: string | undefined } | undefined

const revisionOf = (object: ConfigMap): number => Number(object.metadata.resourceVersion)
const contentOf = ({ data }: ConfigMap): Content => ({
  whole: data?.['whole'] ?? '',
  ...(data?.['patch'] === undefined ? {} : { patch: data['patch'] }),
})

export class Ledger {
  /** Every state that any client saw since the last check, by revision. */
  readonly history = new Map<number, ConfigMap>()
  /** The newest state of each object that anybody saw. */
  readonly #seen = new Map<string, ConfigMap>()
  readonly #deletedUids = new Set<string>()
  readonly #open = new Set<Attempt>()
  /** The highest revision that anybody saw. */
  revision = 0

  /** Returns the last state that clients saw of an object, unless it was deleted. */
  known(name: string): ConfigMap | undefined {
    const object = this.#seen.get(name)
    return object === undefined || this.#deletedUids.has(object.metadata.uid ?? '') ? undefined : object
  }

  /** Records a write in flight. Until it is settled, it may or may not have taken effect. */
  begin(attempt: Attempt): void {
    this.#open.add(attempt)
  }

  settle(attempt: Attempt): void {
    this.#open.delete(attempt)
  }

  see(object: ConfigMap): void {
    const name = object.metadata.name ?? ''
    const revision = revisionOf(object)
    this.history.set(revision, object)
    this.raise(revision)
    const before = this.known(name)
    if (before === undefined || revisionOf(before) < revision) this.#seen.set(name, object)
  }

  raise(revision: number): void {
    this.revision = Math.max(this.revision, revision)
  }

  seeDeleted(uid: string): void {
    this.#deletedUids.add(uid)
  }

  /** The number of writes that got no response. */
  get unanswered(): number {
    return this.#open.size
  }

  /** Compares the ledger with a server's objects and describes what is lost or wrong. Those objects then become the known state. */
  judge(items: readonly ConfigMap[], revision: number): string[] {
    const held = new Map(items.map((object) => [object.metadata.name ?? '', object]))
    const names = new Set([...held.keys(), ...this.#seen.keys()])
    const wrong = [...names].flatMap((name) => this.#judgeObject(name, held.get(name)))
    if (revision < this.revision) wrong.push(`the revision fell from ${this.revision} to ${revision}`)
    this.#seen.clear()
    this.#deletedUids.clear()
    this.#open.clear()
    for (const object of items) this.see(object)
    this.history.clear()
    this.revision = revision
    return wrong
  }

  #judgeObject(name: string, held: ConfigMap | undefined): string[] {
    const known = this.known(name)
    if (isDeepStrictEqual(known, held)) return []
    const uid = held?.metadata.uid ?? ''
    if (this.#deletedUids.has(uid)) return [`${name}: is there again after its deletion was acknowledged`]
    if (held !== undefined && known !== undefined && revisionOf(held) <= revisionOf(known))
      return [`${name}: is ${shown(held)}, but ${shown(known)} was seen`]
    if (held !== undefined && !isDeepStrictEqual(held.data, dataOf(contentOf(held))))
      return [`${name}: is there in part: ${shown(held)}`]
    const possible = this.#reachable(name, known)
    const explains = (state: State): boolean =>
      held === undefined || state === undefined
        ? held === state
        : isDeepStrictEqual(state.content, contentOf(held)) && (state.uid ?? uid) === uid
    return possible.some(explains) ? [] : [`${name}: is ${shown(held)}, but ${shown(known)} was seen`]
  }

  /** Returns every state that the unacknowledged writes could have produced, each applied at most once and in any order. */
  #reachable(name: string, known: ConfigMap | undefined): State[] {
    const open = [...this.#open].filter((attempt) => attempt.name === name)
    const start: State = known && { content: contentOf(known), uid: known.metadata.uid }
    const walk = (state: State, left: readonly Attempt[]): State[] =>
      left.flatMap((attempt) => {
        const next = outcome(state, attempt)
        if (next === 'refused') return []
        const rest = left.filter((other) => other !== attempt)
        return [next, ...walk(next, rest)]
      })
    return walk(start, open)
  }
}

function outcome(state: State, { kind, mark, uid }: Attempt): State | 'refused' {
  if (kind === 'create') return state === undefined ? { content: { whole: mark }, uid: undefined } : 'refused'
  if (state === undefined || (state.uid ?? uid) !== uid) return 'refused'
  if (kind === 'delete') return undefined
  return { uid, content: kind === 'update' ? { whole: mark } : { whole: state.content.whole, patch: mark } }
}

function shown(object: ConfigMap | undefined): string {
  if (object === undefined) return 'absent'
  const { whole, patch } = contentOf(object)
  return `${whole}${patch === undefined ? '' : ` patched by ${patch}`} at ${object.metadata.resourceVersion}`
}
