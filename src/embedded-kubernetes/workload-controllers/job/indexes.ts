/** Completion indexes of an Indexed Job. They are kept as ranges, because a Job may have billions. */
import type { Job } from '../../../api/builtin/batch.ts'
import type { Pod } from '../../../api/builtin/pod.ts'

/** Both a label and an annotation of its pods. */
export const COMPLETION_INDEX = 'batch.kubernetes.io/job-completion-index'

type Range = [first: number, last: number]
/** Ascending, with gaps between them. */
export type Ranges = readonly Range[]

export const isIndexed = ({ spec }: Job): boolean => spec.completionMode === 'Indexed'
export const indexOf = ({ metadata }: Pod): number =>
  Number.parseInt(metadata.annotations?.[COMPLETION_INDEX] ?? '', 10)

/** False for a pod without an index, or with one that the Job has lost by shrinking. */
export const isInRange = (job: Job, pod: Pod): boolean =>
  !isIndexed(job) || (indexOf(pod) >= 0 && indexOf(pod) < (job.spec.completions ?? 0))

/** The Job's indexes that a text such as `1,3-5` names, and those of the pods. */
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

/** The lowest indexes outside `taken`, at most `count`. */
export function openIndexes({ spec: { completions = 0 } }: Job, taken: Ranges, count: number): number[] {
  const ends = new Map(taken)
  const open: number[] = []
  for (let index = 0; open.length < count && index < completions; index = (ends.get(index) ?? index) + 1) {
    if (!ends.has(index)) open.push(index)
  }
  return open
}
