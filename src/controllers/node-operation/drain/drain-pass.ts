/** Runs one pass of a node's drain: it plans, sends the evictions that are due, and records the responses. */

import { PODS, type TrimmedPod } from '../../../api/builtin/pod.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { budgetsOf } from '../../../core/drain/budgets.ts'
import { keepOnly, recordAnswer } from '../../../core/drain/memory.ts'
import type {
  DrainMemory,
  DrainObserved,
  DrainPlan,
  EvictionAnswer,
  EvictionHistory,
} from '../../../core/drain/model.ts'
import { planDrain } from '../../../core/drain/plan-drain.ts'
import { recordEvictions } from '../../../core/drain/returning-pods.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { mapConcurrently } from '../../../kube/map-concurrently.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { endPod } from './evict.ts'

export const EMPTY_MEMORY: DrainMemory = new Map()
/** The maximum number of concurrent evictions for one node. */
const PARALLEL = 10

interface PassDeps {
  readonly client: KubeClient
  readonly now: () => number
  /** Returns a random number in [0, 1), used as jitter for retries. */
  readonly random: () => number
  readonly onAnswer?: (answer: EvictionAnswer['answer']) => void
}

export async function drainPass(
  deps: PassDeps,
  observed: DrainObserved,
): Promise<{ readonly plan: DrainPlan; readonly memory: DrainMemory; readonly history: EvictionHistory }> {
  const plan = planDrain(observed, deps.now())
  let memory = keepOnly(observed.memory, observed.pods)
  await mapConcurrently(plan.actions, PARALLEL, async (action) => {
    const answer = await endPod(deps.client, action)
    deps.onAnswer?.(answer.answer)
    const pod = observed.pods.find(({ metadata }) => metadata.uid === action.pod.uid)
    const [budget] = pod ? budgetsOf(pod, observed.budgets) : []
    const context = { now: deps.now(), policy: observed.policy, jitter: deps.random(), budget }
    memory = recordAnswer(memory, action.pod.uid, answer, context)
  })
  return { plan, memory, history: recordEvictions({ ...observed, memory }) }
}

export const namesOf = (objects: readonly KubeObject[]): ReadonlySet<string> => new Set(objects.map(objectKey))

/**
 * Lists the pods on a node from the API server, bypassing the cache.
 * @throws KubeError if the list fails
 */
export async function listPodsOn(client: KubeClient, node: string): Promise<readonly TrimmedPod[]> {
  return (await client.list(PODS, { fieldSelector: `spec.nodeName=${node}` })).items
}
