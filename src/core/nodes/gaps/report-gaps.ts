/** Formats the record of gaps (times without a Ready pod or without a majority) for an operation's status and messages. */

import { formatDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { type GapRecord, MAX_LISTED, type RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { titled } from '../availability/records/interruptions.ts'
import { momentOf } from '../state/run-facts.ts'
import { bounded } from '../state/stored-lists.ts'
import { subjectKey } from './subjects.ts'

export const secondsOf = ({ since, seconds }: RecordedGap, now: number): number =>
  seconds ?? Math.max(1, Math.round((now - momentOf(since, now)) / 1000))

const totalSeconds = (gaps: readonly RecordedGap[], now: number): number =>
  gaps.reduce((sum, gap) => sum + secondsOf(gap, now), 0)

export const longestFirst = (gaps: readonly RecordedGap[], now: number): RecordedGap[] =>
  gaps.toSorted((a, b) => secondsOf(b, now) - secondsOf(a, now))

export const withoutForecast = ({ forecast: _internal, ...record }: GapRecord): GapRecord => record

/** Joins the parts of one gap. A lost node can split a gap, because the time of its loss is learned in stages. */
function joined(gaps: readonly RecordedGap[], now: number): RecordedGap[] {
  const byEnd = new Map<string, RecordedGap>()
  const keyAt = (gap: RecordedGap, at: number): string => `${subjectKey(gap)}/${at}`
  for (const gap of gaps.toSorted((a, b) => momentOf(a.since, now) - momentOf(b.since, now))) {
    const start = momentOf(gap.since, now)
    const seconds = secondsOf(gap, now)
    const earlier = byEnd.get(keyAt(gap, start))
    byEnd.delete(keyAt(gap, start))
    const whole = earlier && { ...earlier, ongoing: gap.ongoing, seconds: secondsOf(earlier, now) + seconds }
    byEnd.set(keyAt(gap, start + seconds * 1000), whole ? omitUndefined<RecordedGap>(whole) : gap)
  }
  return [...byEnd.values()]
}

/** Returns the record to store when an operation ends, with at most `most` gaps. Ongoing gaps are kept first, and then the longest. */
export function finalGaps(record: GapRecord, now: number, most = MAX_LISTED): GapRecord {
  const all = longestFirst(joined(record.items ?? [], now), now).sort((a, b) => Number(!a.ongoing) - Number(!b.ongoing))
  const timed = all.map((gap) => ({ ...gap, seconds: secondsOf(gap, now) }))
  return omitUndefined<GapRecord>({
    ...withoutForecast(record),
    items: bounded(timed, most),
    omitted: (record.omitted ?? 0) + Math.max(0, all.length - most) || undefined,
  })
}

/** Returns the names of the workloads and Services that have a gap now. A Service is left out if its workload is already listed. */
export function namesOfOngoingGaps({ items = [] }: Pick<GapRecord, 'items'> = {}): string[] {
  const open = items.filter(({ ongoing }) => ongoing)
  return [
    ...new Set(open.filter(({ workload }) => !open.some(({ name }) => name === workload)).map(({ name }) => name)),
  ]
}

/** Returns one sentence for each kind of gap in the record. A Service's gap is left out if a gap of its workload began at the same time. */
export function describeGaps(record: GapRecord | undefined, now: number): string[] {
  const { items = [], stopped = [], omitted, unwatched = [] } = record ?? {}
  const isImplied = ({ workload, since }: RecordedGap): boolean =>
    items.some((gap) => gap.name === workload && gap.since === since && gap.loses === 'EveryPod')
  const totals = (loses: RecordedGap['loses']): string[] => {
    const listed = items.filter((gap) => gap.loses === loses && !isImplied(gap))
    return [...Map.groupBy(listed, ({ name }) => name)]
      .sort(([, a], [, b]) => totalSeconds(b, now) - totalSeconds(a, now))
      .map(([name, own]) => `${name} for ${describeLength(own, now)}`)
  }
  const blind = unwatched.map(({ since, until }) => {
    const from = momentOf(since, now)
    const to = momentOf(until, now)
    return `up to ${formatDuration(Math.max(1, Math.ceil((to - from) / 1000)) * 1000)} from ${formatTimestamp(from)}`
  })
  return [
    ...titled('Without a Ready pod', totals('EveryPod')),
    ...titled('Without a majority', totals('Majority')),
    ...titled('Without a pod in its load balancer', totals('LoadBalancer')),
    ...titled('Stopped by somebody else, probably on purpose', [
      ...new Set(stopped.map((one) => one.workload ?? one.name)),
    ]),
    ...titled('Further gaps', omitted ? [String(omitted)] : []),
    ...titled('Not watched for gaps', blind),
  ]
}

function describeLength(gaps: readonly RecordedGap[], now: number): string {
  const ongoing = gaps.some((gap) => gap.ongoing) ? ' so far' : ''
  const unforeseen = gaps.some(({ foreseen }) => foreseen === false) ? ' (not foreseen)' : ''
  return `${formatDuration(totalSeconds(gaps, now) * 1000)}${ongoing}${unforeseen}`
}
