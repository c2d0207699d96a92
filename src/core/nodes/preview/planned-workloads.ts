/**
 * Adds the effects on workloads to a dry-run plan: which will be without Ready pods, which Jobs will be interrupted,
 * and which pods the operation does not wait for.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf } from '../../../api/resource.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { mapInSteps, type Steps } from '../../../base/steps.ts'
import { budgetState } from '../../drain/budgets.ts'
import { DRAIN_LABELS, isLongJob, needsNewPlace } from '../../drain/filters.ts'
import { isRunningJob } from '../../drain/last-attempts.ts'
import { hasOperator, ownerName, podName } from '../../drain/pod.ts'
import { FINDINGS } from '../../drain/preview.ts'
import type { Note } from '../../plan.ts'
import { irreplaceableMembers, whyHeld } from '../availability/blocking-pods.ts'
import { isFlapping } from '../availability/pod-health.ts'
import { remainingDamage } from '../availability/records/damage.ts'
import { MAX_NAMED, titled } from '../availability/records/interruptions.ts'
import { lastingRefusal } from '../availability/refusals/refusals.ts'
import { allWebhooks, intercepts } from '../availability/webhooks.ts'
import { workloadHealth } from '../availability/workload-health.ts'
import { allWorkloads, budgetsCovering, nodeNameOf, workloadOfPod } from '../availability/workloads.ts'
import { drainPolicyOf } from '../limits/drain-policy.ts'
import type { ForeseenGap } from '../state/cluster-insight.ts'
import { allowedTaintKeys, overridesOf } from '../state/overrides.ts'
import { isForced, isServing, podsOn, type RunFacts } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import {
  type DrainedTogether,
  daemonPods,
  failovers,
  forecast,
  preemptedWhole,
  servedPlaceholders,
  soleDaemons,
  undrained,
  victimsOf,
} from './foreseen-gaps.ts'

/** Returns a note that lists the distinct names after `what`, or nothing if there are none. */
export const listing = (reason: NodeReason, what: string, names: readonly string[], level?: Note['level']): Note[] =>
  titled(what, [...new Set(names)]).map((message) => note(reason, message, level))

export const JOB_FIX = `give its pods the label ${DRAIN_LABELS[0]}=wait-completed`

export interface Foresight {
  /** The pods on the batches' nodes. Nodes that are not running or not Ready are left out. */
  readonly pods: readonly TrimmedPod[]
  readonly victims: readonly TrimmedPod[]
  readonly gaps: readonly ForeseenGap[]
  readonly jobs: readonly string[]
  /** The evicted pods whose owner Kobe cannot read as a workload. The operation does not wait for their replacements to become Ready. */
  readonly others: readonly TrimmedPod[]
  readonly starts: readonly Note[]
}

/** Predicts what the cluster's users will notice of these batches: outages, interrupted Jobs and preempted pods. */
export function* foresee(facts: RunFacts, batches: readonly DrainedTogether[]): Steps<Foresight> {
  const forecasts = (yield* mapInSteps(batches, (batch) => forecast(facts, batch))).flat()
  const members = batches.flatMap((batch) => batch.members)
  const podsByNode = yield* mapInSteps(members.filter(isServing), ({ name }) => podsOn(facts, name))
  const pods = podsByNode.flat()
  const policy = drainPolicyOf(facts.observed)
  const jobs = members
    .flatMap(({ name }) => podsOn(facts, name))
    .filter((pod) => isRunningJob(pod) && !isLongJob(pod, policy) && !isMovedByOperator(facts, pod))
  const victims = batches.map((batch) => victimsOf(facts, batch))
  const gaps = [
    ...forecasts.flatMap(({ gap }) => gap ?? []),
    ...(yield* mapInSteps(podsByNode, (own) => undrained(facts, own))).flat(),
    ...soleDaemons(facts, pods),
    ...(yield* mapInSteps(podsByNode, (own) => failovers(facts, own))).flat(),
    ...victims.flatMap((own) => preemptedWhole(facts, own)),
    ...batches.flatMap((batch) => preemptedWhole(facts, servedPlaceholders(facts, batch))),
  ]
  return {
    pods,
    victims: victims.flat(),
    gaps: [...new Map(gaps.map((gap) => [JSON.stringify(gap), gap])).values()],
    jobs: [...new Set(jobs.map(ownerName))],
    others: pods.filter((pod) => needsNewPlace(pod) && controllerOf(pod)?.kind !== 'Job' && !workloadOfPod(facts, pod)),
    starts: [...new Map(forecasts.flatMap(({ start }) => (start ? [[start.message, start]] : []))).values()],
  }
}

export function* workloadNotes(
  facts: RunFacts,
  batches: readonly DrainedTogether[],
  foreseen?: Foresight,
): Steps<Note[]> {
  if (batches.every(({ members }) => members.length === 0)) return []
  const { pods, gaps, jobs, starts, others, victims } = foreseen ?? (yield* foresee(facts, batches))
  yield
  const lost = unrecoverable(facts, pods)
  yield
  const without = (what: ForeseenGap['loses']): string[] =>
    gaps.flatMap(({ workload, loses, cause }) => (loses === what ? `${workload} (${cause})` : []))
  const flapping = pods.filter((pod) => isFlapping(pod, facts.now))
  const policy = drainPolicyOf(facts.observed)
  const awaited = pods
    .filter((pod) => policy.lastAttempts?.has(pod.metadata.uid) && isLongJob(pod, policy))
    .map(ownerName)
  const bare = new Set(pods.filter((pod) => !controllerOf(pod)).map(ownerName))
  const warn = (what: string, names: readonly string[]) => listing(NodeReason.Interruption, what, names, 'Warning')
  const inform = (what: string, names: readonly string[]) => listing(NodeReason.DrainPreview, what, names)
  return [
    ...warn('these workloads will be without a Ready pod for a while', without('EveryPod')),
    ...warn('these workloads will be without a majority for a while', without('Majority')),
    ...warn(
      `these will be ended while running, and lose their work so far, unless their pods have the label ${DRAIN_LABELS[0]}=wait-completed`,
      jobs.filter((job) => !bare.has(job)),
    ),
    ...inform('an eviction would fail these for good, so their nodes wait until their pods have finished', awaited),
    ...warn(
      'these have no controller, so they are gone for good once they are evicted',
      jobs.filter((job) => bare.has(job)),
    ),
    ...warn(
      'the pods of these workloads would not come back after an eviction, which holds the operation',
      lost.map(({ workload, cause }) => `${workload} (${cause})`),
    ),
    ...warn('these pods will be preempted by successors of higher priority', victims.map(podName)),
    ...intolerantNotes(facts, pods),
    ...starts.toSorted((a, b) => b.level.localeCompare(a.level)).slice(0, MAX_NAMED),
    ...inform('the operation does not wait for pods that are not Ready now', alreadyShort(facts)),
    ...inform('the operation does not wait for pods that have failed repeatedly', flapping.map(ownerName)),
    ...inform(
      'how many pods these owners want is unknown, so their successors only have to be scheduled and not crash',
      others.map(ownerName),
    ),
  ]
}

/**
 * Returns a warning for each taint that the user allows the change to add, if some pods do not tolerate it. Only the
 * key is compared, because the taint's value and effect are not known before the change.
 */
const intolerantNotes = (facts: RunFacts, pods: readonly TrimmedPod[]): Note[] =>
  allowedTaintKeys(overridesOf(facts.observed)).flatMap((key) =>
    listing(
      NodeReason.NoRoom,
      `these do not tolerate the taint ${key}, so ${facts.requires.room ? 'the operation stops before' : 'they have no place after'} the last node that has room for them`,
      pods
        .filter((pod) => needsNewPlace(pod) && !pod.spec?.tolerations?.some((one) => (one.key || key) === key))
        .map(ownerName),
      'Warning',
    ),
  )

/**
 * Returns the workloads whose pods would not be recreated after an eviction. In each entry, `pods` lists the pods that
 * a drain would evict all the same.
 */
export function unrecoverable(facts: RunFacts, drained: readonly TrimmedPod[]) {
  return [...Map.groupBy(drained, (pod) => workloadOfPod(facts, pod))].flatMap(([workload, pods]) => {
    if (workload === undefined) return []
    if (irreplaceableMembers(facts, workload).some((pod) => pods.includes(pod)))
      return { workload: workload.name, cause: 'an earlier member is not Ready', pods: [] }
    const cause = lastingRefusal(facts, workload)
    return cause ? { workload: workload.name, cause, pods: pods.filter((pod) => !whyHeld(facts, pod)) } : []
  })
}

export function alreadyShort(facts: RunFacts): string[] {
  // The operation does wait for what an earlier one has left short.
  const damaged = new Set(remainingDamage(facts).map(({ name }) => name))
  const workloads = allWorkloads(facts).map((one) => ({
    name: one.name,
    all: one.wanted,
    ready: workloadHealth(facts, one).ready,
  }))
  return [...workloads, ...daemonPods(facts)]
    .filter(({ name, all, ready }) => ready.length < all && !damaged.has(name))
    .map(({ name, all, ready }) => `${name} (${ready.length} of ${all} Ready)`)
}

/** Returns the name of the webhook with which the pod's operator takes over its eviction, as KubeVirt does to migrate a virtual machine. */
function evictionWebhook({ observed: { scheduling } }: RunFacts, pod: TrimmedPod): string | undefined {
  if (scheduling === undefined || !hasOperator(pod)) return undefined
  const [group] = controllerOf(pod)?.apiVersion.split('/') ?? []
  return allWebhooks(scheduling).find((one) => intercepts(one, 'pods/eviction') && one.name.endsWith(`.${group}`))?.name
}

/**
 * Returns true if the pod's operator moves it when an eviction is attempted, so that the drain does not end it. The
 * plan must not advise the label `wait-completed` for such a pod, which would suppress the eviction that starts the
 * move.
 */
const isMovedByOperator = (facts: RunFacts, pod: TrimmedPod): boolean =>
  !isForced(facts) &&
  hasOperator(pod) &&
  (budgetsCovering(facts, pod).some((budget) => budgetState(budget) === 'never') ||
    evictionWebhook(facts, pod) !== undefined)

/**
 * Returns a warning for each pod that runs a job, if its operator has a webhook that intercepts evictions. That webhook
 * decides whether the job is moved or ended. `kobe node check` tries no dry-run eviction, so it cannot learn the answer.
 */
export const interceptedEvictions = (facts: RunFacts, drained: readonly TrimmedPod[]) =>
  drained.flatMap((pod) => {
    const webhook = isRunningJob(pod) && evictionWebhook(facts, pod)
    const message = `${podName(pod)}: the webhook ${webhook} decides whether its operator moves it or the drain ends it`
    return webhook ? { node: nodeNameOf(pod), reason: FINDINGS.Denied, message } : []
  })
