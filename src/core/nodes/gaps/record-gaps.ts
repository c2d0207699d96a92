/**
 * Records gaps: the times in which a workload or Service has no Ready pod, or a database no majority. The record is
 * built from what happens to the pods, regardless of the planner's rules and overrides, so it also shows outages that
 * no rule foresaw.
 *
 * 1. The count of Ready pods of each workload and Service is traced back through the pod events, and replayed with
 *    their times.
 * 2. The gaps of pods whose node has lost power are dated back (`lost-nodes.ts`).
 * 3. Workloads, Services and load balancers that may have changed without an event are compared with their present state.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { type GapRecord, MAX_LISTED, type RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { ownerName } from '../../drain/pod.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { disturbedWorkloads } from '../availability/workload-health.ts'
import { isEndpoint, isNodeDown, nodeNameOf } from '../availability/workloads.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { bounded } from '../state/stored-lists.ts'
import { type BackdatedGaps, backdatedGaps, type PodEvent } from './lost-nodes.ts'
import { longestFirst, secondsOf } from './report-gaps.ts'
import {
  endangeredLoadBalancers,
  fateOfStopped,
  isDismissed,
  mayBeStopped,
  mayBeStranded,
  type Subject,
  subjectKey,
  subjectOfGap,
  subjectsOfPod,
  subjectsOfWorkload,
} from './subjects.ts'

const MAX_NODES = 10

/** How much later the deletion of a workload may be seen than that of its pods. A shorter gap of a deleted workload is not recorded. */
const CACHE_LAG_MS = 5_000

const instant = (at: number): string => new Date(at).toISOString()

class Ledger {
  readonly open: Map<string, RecordedGap>
  closed: RecordedGap[]
  /** The gaps that may be a scale to zero (see `mayBeStopped`). */
  readonly stopped: Map<string, RecordedGap>
  readonly #nodes: string[]
  readonly #forecast: GapRecord['forecast']

  constructor({ entries }: RunFacts, { items = [], stopped = [], forecast }: GapRecord) {
    this.stopped = new Map(stopped.map((gap) => [subjectKey(gap), gap]))
    this.open = new Map(items.flatMap((gap) => (gap.ongoing ? [[subjectKey(gap), gap]] : [])))
    this.closed = items.filter(({ ongoing }) => !ongoing)
    this.#nodes = [...entries.keys()].slice(0, MAX_NODES)
    this.#forecast = forecast
  }

  begin({ pods: _now, ...subject }: Subject, at: number, nodes = this.#nodes, list = this.open): void {
    const foreseen = this.#forecast?.some((name) => name === subject.name || name === subject.workload)
    const gap = omitUndefined<RecordedGap>({
      ...subject,
      since: instant(at),
      ongoing: true,
      nodes,
      foreseen,
    })
    if (!this.open.has(subjectKey(gap)) && !this.stopped.has(subjectKey(gap))) list.set(subjectKey(gap), gap)
  }

  /** Continues gaps that began during an earlier operation. This operation's plan had no part in foreseeing them. */
  inherit(gaps: readonly RecordedGap[]): void {
    for (const { seconds: _soFar, foreseen: _byAnotherPlan, ...gap } of gaps)
      if (!this.open.has(subjectKey(gap)) && !this.stopped.has(subjectKey(gap))) this.open.set(subjectKey(gap), gap)
  }

  stop(subject: Subject, at: number): void {
    this.begin(subject, at, this.#nodes, this.stopped)
  }

  /** Makes a gap of each stopped subject whose pods have been replaced, and forgets those that were scaled up again. */
  reviewStopped(scheduling: SchedulingFacts): void {
    for (const [key, gap] of this.stopped) {
      const fate = fateOfStopped(scheduling, gap)
      if (fate !== 'stopped') this.stopped.delete(key)
      if (fate === 'replaced') this.open.set(key, gap)
    }
  }

  backdate({ subject, from, gaps }: BackdatedGaps): void {
    const isReplaced = (gap: RecordedGap): boolean =>
      subjectKey(gap) === subjectKey(subject) && momentOf(gap.since, 0) >= from
    const replaced = [...this.closed, ...this.open.values()].filter(isReplaced)
    this.closed = this.closed.filter((gap) => !isReplaced(gap))
    if (replaced.some(({ ongoing }) => ongoing)) this.open.delete(subjectKey(subject))
    for (const { since, until } of gaps) {
      this.begin(subject, since, replaced.find((gap) => gap.since === instant(since))?.nodes)
      if (until !== undefined) this.end(subject, until)
    }
  }

  /** Ends the subject's open gap at `at`. A gap that lasted less than `leastMs` is dropped from the record. */
  end(subject: Subject | RecordedGap, at: number, leastMs = 0): void {
    const gap = this.open.get(subjectKey(subject))
    this.open.delete(subjectKey(subject))
    this.stopped.delete(subjectKey(subject))
    if (gap === undefined || at - momentOf(gap.since, at) < leastMs) return
    this.closed.push(omitUndefined<RecordedGap>({ ...gap, ongoing: undefined, seconds: secondsOf(gap, at) }))
  }
}

interface Watched {
  /** All pod events since the record was made. If they are undefined, that time is recorded as unwatched. */
  readonly events: readonly PodEvent[] | undefined
  /** The events of the last few minutes, including `events`. */
  readonly history?: readonly PodEvent[]
  /**
   * When the watch last delivered anything. A silent watch may be broken, and the process may end before it finds out,
   * so the record is complete only up to that time.
   */
  readonly heardAt?: number
  /** The gaps that the cluster's ended operations still list as ongoing. */
  readonly earlier?: readonly RecordedGap[]
}

/** Returns the record, brought up to date with the observed pods. */
export function recordGaps(facts: RunFacts, record: GapRecord, watched: Watched): GapRecord {
  const { events, history = [], heardAt = facts.now, earlier = [] } = watched
  const { scheduling } = facts.observed
  if (scheduling === undefined) return record
  const ledger = new Ledger(facts, record)
  replay(facts, scheduling, ledger, events ?? [])
  ledger.reviewStopped(scheduling)
  for (const backdated of backdatedGaps(facts, history)) ledger.backdate(backdated)
  endGapsThatAreOver(facts, scheduling, ledger)
  const over = gapsThatAreOver(facts, scheduling, earlier)
  ledger.inherit(earlier.filter((gap) => !over.has(gap)))
  const suspects = [
    ...cutOffSubjects(facts, scheduling),
    ...endangeredLoadBalancers(facts),
    ...(events ? [] : evictedSubjects(facts)),
  ]
  for (const subject of suspects.filter((one) => !hasEnough(facts, one)))
    ledger.begin(subject, cutOffSince(facts, subject))
  const kept = longestFirst(ledger.closed, facts.now).slice(0, MAX_LISTED)
  const items = bounded([...kept, ...ledger.open.values()])
  return omitUndefined<GapRecord>({
    ...record,
    items,
    stopped: bounded([...ledger.stopped.values()], MAX_LISTED),
    omitted: (record.omitted ?? 0) + ledger.closed.length + ledger.open.size - (items?.length ?? 0) || undefined,
    unwatched: events === undefined ? withUnwatched(record, facts.now) : record.unwatched,
    watchedUntil: instant(Math.min(facts.now, Math.max(heardAt, momentOf(facts.lock.startedAt, 0)))),
  })
}

/** Returns a change of +1 or -1 for each workload or Service that gains or loses a Ready pod through the event. */
function stepsOf(facts: RunFacts, { at, before, after, isDone, isDeleted }: PodEvent) {
  const of = (pod: TrimmedPod | undefined, change: number) =>
    pod === undefined
      ? []
      : subjectsOfPod(facts, pod).map((subject) => ({ subject, pod, change, at, isDone, isDeleted }))
  const bySubject = Map.groupBy([...of(before, -1), ...of(after, 1)], ({ subject }) => subjectKey(subject))
  return [...bySubject.values()].filter(({ length }) => length === 1).flat()
}

function replay(facts: RunFacts, scheduling: SchedulingFacts, ledger: Ledger, events: readonly PodEvent[]): void {
  const steps = events.flatMap((event) => stepsOf(facts, event))
  const counts = new Map<string, number>()
  const move = (subject: Subject, change: number): number => {
    const count = (counts.get(subjectKey(subject)) ?? subject.pods.filter(isEndpoint).length) + change
    counts.set(subjectKey(subject), count)
    return count
  }
  const isWanted = (pod: TrimmedPod): boolean =>
    !isDismissed(scheduling, pod) ||
    (facts.entries.has(nodeNameOf(pod)) && mayBeStranded(facts, scheduling, ownerName(pod)))
  for (const { subject, change } of steps) move(subject, -change)
  const begin = ({ subject, pod, at, isDeleted }: (typeof steps)[number]): void =>
    isDeleted && mayBeStopped(facts, pod) ? ledger.stop(subject, at) : ledger.begin(subject, at)
  const end = ({ subject, at }: (typeof steps)[number]): void => {
    if (ledger.stopped.has(subjectKey(subject))) ledger.reviewStopped(scheduling)
    ledger.end(subject, at)
  }
  for (const step of steps) {
    const { subject, pod, change, isDone } = step
    const ready = move(subject, change)
    const needed = subject.majority ?? 1
    if (ready >= needed) end(step)
    else if (ready - change === needed && !isDone && isWanted(pod)) begin(step)
  }
}

/**
 * Returns true if the pods on the node cannot serve because the node is down. A user's command may leave the pods
 * running, so a node with a command counts only once it has rebooted or is NotReady.
 */
function isCutOff(facts: RunFacts, name: string): boolean {
  const { machine, node } = facts.byName.get(name) ?? {}
  const hasStayedUp = machine?.command !== undefined && node?.ready && node.bootId === facts.entries.get(name)?.bootId
  return !hasStayedUp && isNodeDown(facts, name)
}

/**
 * Returns when the gap of a subject whose nodes are down began. A reboot shows only afterwards, so the gap is counted
 * from the start of the node's command, or from now if there is no command.
 */
function cutOffSince(facts: RunFacts, { pods }: Subject): number {
  const down = pods.map(nodeNameOf).filter((name) => facts.entries.has(name) && isCutOff(facts, name))
  const starts = down.map((name) => facts.byName.get(name)?.machine?.command?.span?.from ?? facts.now)
  return starts.length === 0 ? facts.now : Math.max(...starts)
}

const hasEnough = (facts: RunFacts, { pods, majority = 1 }: Subject): boolean =>
  pods.filter((pod) => isEndpoint(pod) && !isCutOff(facts, nodeNameOf(pod))).length >= majority

/** Returns the gaps among `open` that are over, each with its subject, or with undefined if that was deleted or scaled to zero. */
export function gapsThatAreOver(
  facts: RunFacts,
  scheduling: SchedulingFacts,
  open: readonly RecordedGap[],
): Map<RecordedGap, Subject | undefined> {
  const subjects = new Map(open.map((gap) => [gap, subjectOfGap(facts, scheduling, gap, open)]))
  const gone = new Set(
    open.flatMap((gap) =>
      subjects.get(gap) || gap.majority || mayBeStranded(facts, scheduling, gap.name) ? [] : gap.name,
    ),
  )
  const over = new Map<RecordedGap, Subject | undefined>()
  for (const [gap, subject] of subjects) {
    if (subject === undefined || gone.has(gap.workload ?? '')) over.set(gap, undefined)
    else if (hasEnough(facts, subject)) over.set(gap, subject)
  }
  return over
}

function endGapsThatAreOver(facts: RunFacts, scheduling: SchedulingFacts, ledger: Ledger): void {
  for (const [gap, subject] of gapsThatAreOver(facts, scheduling, [...ledger.open.values()]))
    ledger.end(gap, facts.now, subject === undefined ? CACHE_LAG_MS : 0)
}

/**
 * Returns the subjects that still look available, but have a Ready pod on a node of the batch that is down. They need a
 * check of their own, because pods that go down with their node send no event for a while.
 */
function cutOffSubjects(facts: RunFacts, scheduling: SchedulingFacts): Subject[] {
  const down = [...facts.entries.keys()].filter((node) => facts.byName.get(node)?.node && isCutOff(facts, node))
  if (down.length === 0) return []
  // The pods are filtered directly, because `podsOn` would build a far costlier snapshot that nothing else needs while nodes are down.
  const names = new Set(down)
  const subjects = scheduling.pods
    .filter((pod) => names.has(nodeNameOf(pod)) && isEndpoint(pod))
    .flatMap((pod) => subjectsOfPod(facts, pod))
  return [...new Map(subjects.map((one) => [subjectKey(one), one])).values()].filter(
    ({ pods, majority = 1 }) => pods.filter(isEndpoint).length >= majority,
  )
}

const evictedSubjects = (facts: RunFacts): Subject[] =>
  disturbedWorkloads(facts).flatMap(({ workload, baseline }) =>
    subjectsOfWorkload(workload).filter(({ majority = 1 }) => Math.min(baseline, workload.wanted) >= majority),
  )

/**
 * Returns the unwatched periods, with the time from `watchedUntil` to now added. The last period is extended instead if
 * the new one adjoins it, or if the list is full.
 */
function withUnwatched({ unwatched = [], watchedUntil }: GapRecord, now: number): GapRecord['unwatched'] {
  const earlier = unwatched.filter(({ until }) => until < watchedUntil).slice(0, MAX_LISTED - 1)
  const joined = unwatched[earlier.length]?.since ?? watchedUntil
  const since = joined < watchedUntil ? joined : watchedUntil
  return [...earlier, { since, until: instant(now) }]
}
