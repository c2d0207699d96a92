/** Finds the pods that a selector may match, and the pods whose anti-affinity may match a pod, without a scan of the cluster. */

import type { PodAffinityTerm, TrimmedPod } from '../../api/builtin/pod.ts'
import type { LabelSelector } from '../../base/label-selector.ts'
import { memoize } from '../../base/memoize.ts'

export const antiAffinityOf = ({ spec }: TrimmedPod): readonly PodAffinityTerm[] =>
  spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []

interface Anchor {
  readonly key: string
  readonly values: readonly string[]
}

/**
 * Returns the selector's `matchLabels` and `In` requirements, any of which can be used for an index lookup, because
 * every matching pod has one of its values.
 */
function anchorsOf({ matchLabels = {}, matchExpressions = [] }: LabelSelector): Anchor[] {
  return [
    ...Object.entries(matchLabels).map(([key, value]) => ({ key, values: [value] })),
    ...matchExpressions.flatMap(({ key, operator, values }) =>
      operator === 'In' ? { key, values: [...new Set(values)] } : [],
    ),
  ]
}

export function append<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

/** The key under which pods are indexed by namespace. It is not a valid label key, so it cannot collide with one. */
const NAMESPACE = '/'
const UNANCHORED = ''

const NO_LABELS = {}

/** The replicas of a workload share their labels. */
const anchorsMetBy = memoize((labels: object): string[] => [
  UNANCHORED,
  ...Object.entries(labels).map(([key, value]) => `${key}=${value}`),
])

interface Repelling<T> {
  readonly owner: T
  readonly term: PodAffinityTerm
}

const indexedValue = ({ metadata }: TrimmedPod, key: string): string | undefined =>
  key === NAMESPACE ? metadata.namespace : metadata.labels?.[key]

/**
 * An index of pods by label. A lookup may return pods that do not match, but never misses one that does. A label is
 * indexed when a selector first asks for it.
 */
export class PodIndex<T extends { readonly pod: TrimmedPod }> {
  readonly #all: T[] = []
  readonly #byLabel = new Map<string, Map<string | undefined, T[]>>()
  /** The anti-affinity terms of all pods, by a `key=value` label that the term requires. */
  readonly #repelling = new Map<string, Repelling<T>[]>()

  add(owner: T): void {
    this.#all.push(owner)
    for (const [key, byValue] of this.#byLabel) append(byValue, indexedValue(owner.pod, key), owner)
    for (const term of antiAffinityOf(owner.pod)) {
      const [anchor] = anchorsOf(term.labelSelector ?? {})
      for (const label of anchor?.values.map((value) => `${anchor.key}=${value}`) ?? [UNANCHORED])
        append(this.#repelling, label, { owner, term })
    }
  }

  /** Returns the pods that may match the selector. `namespaces` is undefined if pods of any namespace may match. */
  candidates(selector: LabelSelector | undefined, namespaces: readonly string[] | undefined): readonly T[] {
    if (selector === undefined) return []
    const anchors = [...anchorsOf(selector), ...(namespaces ? [{ key: NAMESPACE, values: namespaces }] : [])]
    const choices = anchors.map(({ key, values }) => values.map((value) => this.#withLabel(key).get(value) ?? []))
    const sizeOf = (lists: readonly T[][]): number => lists.reduce((sum, list) => sum + list.length, 0)
    const [fewest = [this.#all]] = choices.toSorted((a, b) => sizeOf(a) - sizeOf(b))
    return fewest.length === 1 ? (fewest[0] ?? []) : fewest.flat()
  }

  repelling({ metadata: { labels = NO_LABELS } }: TrimmedPod): readonly Repelling<T>[] {
    let found: readonly Repelling<T>[] = []
    for (const anchor of anchorsMetBy(labels)) {
      const more = this.#repelling.get(anchor)
      if (more !== undefined) found = found.length === 0 ? more : found.concat(more)
    }
    return found
  }

  #withLabel(key: string): Map<string | undefined, T[]> {
    const byValue = this.#byLabel.get(key) ?? Map.groupBy(this.#all, ({ pod }) => indexedValue(pod, key))
    this.#byLabel.set(key, byValue)
    return byValue
  }
}
