/**
 * Decides when the last Ready pod of an admission webhook leaves its node. A pod that is created while the webhook is
 * down is refused, or starts without what the webhook would have added, such as a sidecar.
 *
 * - If the webhook's pod can run elsewhere, it is evicted first, and the pods that the webhook selects stay until its
 *   replacement is Ready.
 * - If it can run only on its own node, it is evicted last, after the replacements of the selected pods have been
 *   created.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { memoize } from '../../../base/memoize.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { toleratesCordon } from '../../drain/pod.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { placeAdditionalPod } from '../../placement/place-pods.ts'
import { placementRequest } from '../limits/room.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { type PodSet, serviceSet } from './pod-sets.ts'
import { creationRefusal } from './refusals/refusals.ts'
import { startsFirst } from './start-first.ts'
import { podWebhooks, selectsPod } from './webhooks.ts'
import { disturbedWorkloads, healthOfPod } from './workload-health.ts'
import { isLeaving, leavingNodes, leavingPods, type Workload } from './workloads.ts'

interface WebhookOrder {
  /**
   * The pods that must not be evicted yet. `awaited` is the workload whose replacement pod they wait for. Without it, a
   * pod only lets others go first.
   */
  readonly kept: readonly { readonly pod: TrimmedPod; readonly awaited?: Workload | undefined }[]
  readonly first: readonly TrimmedPod[]
  readonly last: readonly TrimmedPod[]
}

export const webhookOrder = memoize((facts: RunFacts): WebhookOrder => {
  const { scheduling } = facts.observed
  if (scheduling === undefined || !facts.requires.readyPods) return { kept: [], first: [], last: [] }
  const hooks = [...Map.groupBy(podWebhooks(scheduling), ({ service }) => service)]
    .flatMap(([service, own]) => {
      if (service === undefined) return []
      const set = serviceSet(facts, service)
      const turn = turnOf(facts, scheduling, set)
      const selects = (pod: TrimmedPod): boolean =>
        own.some(({ webhook }) => selectsPod(scheduling, webhook, pod.metadata))
      return turn === undefined ? [] : { set, turn, selects }
    })
    .sort((a, b) => (a.set.name < b.set.name ? -1 : 1))
  const { moving = [], first = [], last = [] } = Object.groupBy(hooks, ({ turn }) => turn)
  const ofHooks = hooks.flatMap(({ set }) => set.ready)
  const others = hooks.length === 0 ? [] : leavingPods(facts).filter((pod) => !ofHooks.includes(pod))
  const ahead = [...moving, ...first]
  const { ready: next = [], awaited } = ahead[0]?.set ?? {}
  const behind = [
    ...(ahead.length > 0 ? ofHooks : []),
    ...others.filter((pod) => ahead.some(({ selects }) => selects(pod))),
  ]
  const isToGo = (pod: TrimmedPod): boolean => isDeleting(pod) || (needsNewPlace(pod) && !toleratesCordon(pod))
  const needed = last.filter(({ selects }) => others.some((pod) => isToGo(pod) && selects(pod)) || isCreating(facts))
  return {
    kept: [
      ...needed.flatMap(({ set }) => set.ready.map((pod) => ({ pod }))),
      ...behind.filter((pod) => needsNewPlace(pod) && !next.includes(pod)).map((pod) => ({ pod, awaited })),
    ],
    first: next,
    last: last.flatMap(({ set }) => set.ready),
  }
})

/**
 * Returns whether a webhook's last pod is already moving, or must be evicted first or last. Returns undefined if the
 * webhook stays up anyway, or if waiting would not bring it back.
 */
function turnOf(
  facts: RunFacts,
  scheduling: SchedulingFacts,
  { ready, awaitedSuccessors, expected, floor }: PodSet,
): 'moving' | 'first' | 'last' | undefined {
  const [pod] = ready
  if (pod === undefined) return awaitedSuccessors > 0 ? 'moving' : undefined
  const isEvicted = (one: TrimmedPod): boolean =>
    isLeaving(facts, one) &&
    needsNewPlace(one) &&
    healthOfPod(facts, one)?.mayBlock === true &&
    !startsFirst(facts, one)
  if (floor !== undefined || !ready.every(isEvicted)) return undefined
  const request = placementRequest(facts, [...leavingNodes(facts).values()])
  if (placeAdditionalPod(scheduling, pod, request).verdict === 'DoesNotFit') return 'last'
  return ready.length + expected === 1 ? 'first' : undefined
}

/**
 * Returns true if an evicted pod's replacement has yet to be created. A StatefulSet or an operator creates it only
 * after the old pod is gone.
 */
const isCreating = (facts: RunFacts): boolean =>
  disturbedWorkloads(facts).some(
    ({ workload, awaitedSuccessors, uncreated }) =>
      awaitedSuccessors > 0 && uncreated > 0 && !creationRefusal(facts, workload),
  )
