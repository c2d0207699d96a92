/** Dry-run evictions: a few at a time, one per pod, and no more once the server stops answering. */
import type { EvictionAnswer } from '../../../core/drain/model.ts'
import type { PodRef } from '../../../core/drain/pod.ts'
import type { TrialAnswers } from '../../../core/drain/trial.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import { tryEviction } from './evict.ts'

const PARALLEL = 4
/** The time limit for a preview's dry runs, because webhooks can be slow. */
const MAX_DRY_RUNS_MS = 10_000

/** Results are reused for this long, since every plan would otherwise cost dozens of requests. */
const KEPT_MS = 2_000

export type TryEvictions = (client: KubeClient, pods: readonly PodRef[]) => Promise<TrialAnswers>

/** Runs one trial at a time for each API server. Callers share its result while it runs and shortly afterwards. */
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

/** By pod UID; missing pods were not tried. */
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
