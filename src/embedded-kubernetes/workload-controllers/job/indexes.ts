/** Completion indexes of an Indexed Job. They are kept as ranges, because a Job may have billions. */
import type { Job } from '../../../api/builtin/batch.ts'
import type { Pod } from '../../../api/builtin/pod.ts'

/** The key that holds a pod's completion index, both as a label and as an annotation. */
export const COMPLETION_INDEX = 'batch.kubernetes.io/job-completion-index'

type Range = [first: number, last: number]
/** A set of completion indexes, as ascending ranges that neither overlap nor touch. */
export type Ranges = readonly Range[]

export const isIndexed = ({ spec }: Job): boolean => spec.completionMode === 'Indexed'
export const indexOf = ({ metadata }: Pod): number =>
  Number.parseInt(metadata.annotations?.[COMPLETION_INDEX] ?? '', 10)

/**
 * Reports whether the pod's index is valid for the Job. It is false if a pod of an Indexed Job has no index, or has one
 * beyond `completions`, as happens after a scale-down.
 */
export const isInRange = (job: Job, pod: Pod): boolean =>
  !isIndexed(job) || (indexOf(pod) >= 0 && indexOf(pod) < (job.spec.completions ?? 0))

/**
 * Returns the indexes that `text` lists, such as `1,3-5`, together with those of `pods`. Indexes beyond the Job's
 * `completions` are dropped.
 */
export function rangesOf(job: Job, text: string | undefined, pods: readonly Pod[] = []): Ranges {
  const highest = (job.spec.completions ?? 0) - 1
  const named = [...(text ?? '').matchAll(/(\d+)(?:-(\d+))?/g)].map(
    ([, first, last]): Range => [Number(first), Number(last ?? first)],
  )
  const all = [...named, ...pods.map((pod): Range => [indexOf(pod), indexOf(pod)])]
  const merged: Range[] = []
  for (const [first, end] of all.filter(([at]) => at >= 0 && at <= highest).sort(([a], [b]) => a - b)) {
    const previous = merged.at(-1)
    const last = Math.min(end, highest)
    if (previous !== undefined && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last)
    else merged.push([first, last])
  }
  return merged
}

export const countIndexes = (ranges: Ranges): number => ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0)

export const hasIndex = (ranges: Ranges, index: number): boolean =>
  ranges.some(([first, last]) => first <= index && index <= last)

export const formatRanges = (ranges: Ranges): string =>
  ranges.map(([first, last]) => (first === last ? first : `${first}${last === first + 1 ? ',' : '-'}${last}`)).join(',')

/** Returns up to `count` of the Job's lowest indexes that are not in `taken`. */
export function openIndexes({ spec: { completions = 0 } }: Job, taken: Ranges, count: number): number[] {
  const ends = new Map(taken)
  const open: number[] = []
  for (let index = 0; open.length < count && index < completions; index = (ends.get(index) ?? index) + 1) {
    if (!ends.has(index)) open.push(index)
  }
  return open
}
