/** Completion indexes of an Indexed Job. */
import type { Job } from '../../api/builtin/batch.ts'
import type { Container, Pod } from '../../api/builtin/pod.ts'

/** Both a label and an annotation of its pods. */
export const COMPLETION_INDEX = 'batch.kubernetes.io/job-completion-index'

type Range = [first: number, last: number]

const indexOf = ({ metadata }: Pod): number => Number(metadata.annotations?.[COMPLETION_INDEX])

/** What the status records, merged with the pods that have succeeded; ascending. */
export function completedRanges({ status }: Job, pods: readonly Pod[]): Range[] {
  const recorded = [...(status?.completedIndexes ?? '').matchAll(/(\d+)(?:-(\d+))?/g)].map(
    ([, first, last]): Range => [Number(first), Number(last ?? first)],
  )
  const succeeded = pods
    .filter((pod) => pod.status?.phase === 'Succeeded')
    .map(indexOf)
    .filter(Number.isInteger)
  const merged: Range[] = []
  for (const range of [...recorded, ...succeeded.map((index): Range => [index, index])].sort(([a], [b]) => a - b)) {
    const previous = merged.at(-1)
    if (previous !== undefined && range[0] <= previous[1] + 1) previous[1] = Math.max(previous[1], range[1])
    else merged.push(range)
  }
  return merged
}

export const countIndexes = (ranges: readonly Range[]): number =>
  ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0)

export const formatRanges = (ranges: readonly Range[]): string =>
  ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',')

/** The lowest `count` indexes that are neither completed nor running. */
export function openIndexes(completed: readonly Range[], active: readonly Pod[], count: number): number[] {
  const running = new Set(active.map(indexOf))
  const rangeEnds = new Map(completed)
  const open: number[] = []
  for (let index = 0; open.length < count; index = (rangeEnds.get(index) ?? index) + 1) {
    if (!rangeEnds.has(index) && !running.has(index)) open.push(index)
  }
  return open
}

const INDEX_VARIABLE = {
  name: 'JOB_COMPLETION_INDEX',
  valueFrom: { fieldRef: { fieldPath: `metadata.labels['${COMPLETION_INDEX}']` } },
}

/** The fields from which the containers of an Indexed Job learn their index. */
export function indexedSpec({ metadata, spec }: Job, index: number): Partial<Pod['spec']> {
  const { containers, initContainers } = spec.template.spec
  const told = (container: Container): Container => {
    const env = container.env ?? []
    return env.some(({ name }) => name === INDEX_VARIABLE.name)
      ? container
      : { ...container, env: [...env, INDEX_VARIABLE] }
  }
  return {
    hostname: `${metadata.name}-${index}`,
    containers: containers.map(told),
    ...(initContainers && { initContainers: initContainers.map(told) }),
  }
}
