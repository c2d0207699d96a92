/**
 * Sends the dry-run evictions of a drain preview. It sends one per pod, a few at a time, and stops if the API server
 * throttles or does not answer.
 */
import type { EvictionAnswer } from '../../../core/drain/model.ts'
import type { PodRef } from '../../../core/drain/pod.ts'
import type { TrialAnswers } from '../../../core/drain/trial.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import { tryEviction } from './evict.ts'

const PARALLEL = 4
/** The time limit for a preview's dry runs, because webhooks can be slow. */
const MAX_DRY_RUNS_MS = 10_000

/** How long the results of dry runs are reused. Otherwise every preview would cost dozens of requests. */
const KEPT_MS = 2_000

export type TryEvictions = (client: KubeClient, pods: readonly PodRef[]) => Promise<TrialAnswers>

/**
 * Returns a function that sends dry-run evictions and caches the results for each client. Callers within `KEPT_MS` of
 * the first get its results, even if they ask about other pods.
 */
export function createSharedTrials(clock: Pick<Clock, 'monotonic'>): TryEvictions {
  const made = new WeakMap<KubeClient, { readonly at: number; readonly answers: Promise<TrialAnswers> }>()
  return async (client, pods) => {
    const before = made.get(client)
    if (before !== undefined && clock.monotonic() - before.at < KEPT_MS) return await before.answers
    const answers = tryEvictions({ client, clock }, pods)
    made.set(client, { at: clock.monotonic(), answers })
    return await answers
  }
}

/** Sends a dry-run eviction for each pod, and returns the answers by pod UID. A pod without an entry was not tried. */
export async function tryEvictions(
  { client, clock }: { readonly client: KubeClient; readonly clock: Pick<Clock, 'monotonic'> },
  pods: readonly PodRef[],
): Promise<TrialAnswers> {
  const answers = new Map<string, EvictionAnswer>()
  const left = [...pods]
  const until = clock.monotonic() + MAX_DRY_RUNS_MS
  const ask = async (): Promise<void> => {
    for (let pod = left.shift(); pod !== undefined; pod = left.shift()) {
      const answer = await tryEviction(client, pod)
      answers.set(pod.uid, answer)
      // Stop sending requests to a server that is throttling or not responding.
      const enough = answer.answer === 'Throttled' || answer.answer === 'NoAnswer' || clock.monotonic() >= until
      if (enough) left.length = 0
    }
  }
  await Promise.all(Array.from({ length: Math.min(PARALLEL, left.length) }, ask))
  return answers
}
