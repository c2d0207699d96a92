/**
 * Predicts which pods the scheduler would preempt for a pod that fits nowhere. On each node the scheduler spares as
 * many pods as it can, beginning with those that have a PodDisruptionBudget and those of high priority. It prefers a
 * node on which no budget is violated, but violates one if it has to.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { isDeleting } from '../../api/resource.ts'
import { memoize } from '../../base/memoize.ts'
import { budgetName, budgetsOf } from '../drain/budgets.ts'
import { needsNewPlace } from '../drain/filters.ts'
import { podFilter } from '../drain/pod.ts'
import { podsByService, servicesOf } from '../drain/services.ts'
import { UNSCHEDULABLE } from './filters.ts'
import { checkIn, closeNodes, findPlace, fitsByPreemption, priorityOf, type Search, whyUnknown } from './find-place.ts'
import type { Preemption, SchedulingFacts } from './model.ts'
import { type Host, type NodeCheck, type Resident, snapshotOf } from './snapshot.ts'

/** The maximum number of nodes that are considered for a preemption. The real scheduler also looks at only a sample. */
const MAX_CANDIDATES = 100

interface Context {
  readonly facts: SchedulingFacts
  readonly search: Search
  /** The pods that the batch has already evicted or preempted. */
  readonly taken: ReadonlySet<TrimmedPod>
}

/**
 * Returns true for a pod that only reserves room and is meant to be preempted. It has a negative priority, and no
 * PodDisruptionBudget, which would show that somebody depends on it.
 */
export const isPlaceholder = (pod: TrimmedPod, budgets: readonly DisruptionBudget[] = []): boolean =>
  priorityOf(pod) < 0 && budgetsOf(pod, budgets).length === 0

const withNegativePriority = podFilter((pod) => priorityOf(pod) < 0)

const lowestRealPod = memoize((facts: SchedulingFacts): TrimmedPod[] =>
  withNegativePriority(facts.pods)
    .filter((pod) => !isPlaceholder(pod, facts.budgets))
    .sort((a, b) => priorityOf(a) - priorityOf(b))
    .slice(0, 1),
)

/** Returns the highest priority, up to 0, with which a pod can preempt nothing but placeholders. */
export const harmlessPriority = (facts: SchedulingFacts): number => Math.min(0, ...lowestRealPod(facts).map(priorityOf))

export function findPreemption(
  context: Context,
  pod: TrimmedPod,
): (Preemption & { host: Host; leaving: Resident[] }) | undefined {
  const { facts, search, taken } = context
  const snapshot = snapshotOf(facts)
  if (whyUnknown(pod, snapshot) !== undefined) return undefined
  const check = checkIn(snapshot, pod, search)
  const hosts: Host[] = []
  for (const host of snapshot.hosts)
    if (hosts.length < MAX_CANDIDATES && fitsByPreemption(pod, host, check)) hosts.push(host)
  const places = hosts.map((host) => {
    const leaving = residentsToPreempt(facts, pod, host, check)
    const victims = leaving
      .map((one) => one.pod)
      .filter((one) => !taken.has(one) && !isPlaceholder(one, facts.budgets) && !isDeleting(one))
    const highest = Math.max(...leaving.map((one) => priorityOf(one.pod)))
    return { host, leaving, victims, highest, budget: brokenBudget(context, victims) }
  })
  const [likely] = places.sort(
    (a, b) => Number(!b.budget) - Number(!a.budget) || a.highest - b.highest || a.leaving.length - b.leaving.length,
  )
  const harmOf = ({ budget, host, victims }: (typeof places)[number]): string | undefined =>
    budget ?? lostService(context, host, victims)
  return likely && { ...likely, harm: places.every(harmOf) ? harmOf(likely) : undefined }
}

/**
 * Returns the pods that this pod, or its successor, may preempt if it is scheduled now on any node but those that are
 * `leaving`. A single free place does not rule that out, because another pod that moves at the same time may take it.
 */
export function victimsOfPod(
  facts: SchedulingFacts,
  pod: TrimmedPod,
  leaving: Iterable<string>,
): readonly TrimmedPod[] {
  // Most pods return here.
  if (priorityOf(pod) <= harmlessPriority(facts)) return []
  const snapshot = snapshotOf(facts)
  const search = { closed: closeNodes(snapshot, leaving, UNSCHEDULABLE), preferred: [], before: 0 }
  return snapshot.trial(() => {
    snapshot.removePod(pod)
    const { host } = findPlace(snapshot, pod, search)
    const elsewhere = host ? without(search, host) : search
    if (host !== undefined && findPlace(snapshot, pod, elsewhere).host !== undefined) return []
    return findPreemption({ facts, search: elsewhere, taken: new Set() }, pod)?.victims ?? []
  })
}

const without = (search: Search, { at }: Host): Search => ({ ...search, closed: new Map([...search.closed, [at, []]]) })

function residentsToPreempt({ budgets }: SchedulingFacts, pod: TrimmedPod, host: Host, check: NodeCheck): Resident[] {
  const { lower = [], staying = [] } = Object.groupBy(host.residents, (one) =>
    priorityOf(one.pod) < priorityOf(pod) ? 'lower' : 'staying',
  )
  const isGuarded = (one: Resident): number => Number(budgetsOf(one.pod, budgets).length > 0)
  for (const one of lower.sort((a, b) => isGuarded(b) - isGuarded(a) || priorityOf(b.pod) - priorityOf(a.pod)))
    if (check({ ...host, residents: [...staying, one], free: undefined }) === undefined) staying.push(one)
  return lower.filter((one) => !staying.includes(one))
}

function brokenBudget({ facts: { budgets }, taken }: Context, victims: readonly TrimmedPod[]): string | undefined {
  const covering = (pods: readonly TrimmedPod[]): DisruptionBudget[] =>
    pods.filter(hasReadyCondition).flatMap((pod) => budgetsOf(pod, budgets))
  const own = covering(victims)
  const spent = own.length === 0 ? [] : [...own, ...covering([...taken])]
  const broken = own.find(
    (budget) => spent.filter((one) => one === budget).length > (budget.status?.disruptionsAllowed ?? 0),
  )
  return broken && `break PodDisruptionBudget ${budgetName(broken)}`
}

function lostService(
  { facts, search, taken }: Context,
  host: Host,
  victims: readonly TrimmedPod[],
): string | undefined {
  const elsewhere = without(search, host)
  const hasNoPlace = (pod: TrimmedPod): boolean =>
    !needsNewPlace(pod) || findPlace(snapshotOf(facts), pod, elsewhere).judgement.verdict === 'DoesNotFit'
  const lost = victims
    .filter(hasReadyCondition)
    .flatMap((pod) => servicesOf(pod, facts.services))
    .find((service) => {
      const ready =
        podsByService(facts)
          .get(service)
          ?.filter((pod) => hasReadyCondition(pod) && !isDeleting(pod) && !taken.has(pod)) ?? []
      return ready.every((pod) => victims.includes(pod)) && ready.every(hasNoPlace)
    })
  return lost && `leave Service ${lost.metadata.namespace}/${lost.metadata.name} without a Ready pod`
}
