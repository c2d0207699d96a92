/**
 * Confirms that cached pods are current before an operation relies on them. A connection can die without an error, and
 * its watch then looks like that of a quiet cluster.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { refOfPod } from '../../core/drain/pod.ts'
import type { Clock } from '../../kube/clock.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { mapConcurrently } from '../../kube/map-concurrently.ts'
import type { ClusterSession } from '../cluster/sessions.ts'

const MAX_AGE_MS = 10_000
const PARALLEL_READS = 10

/**
 * How long to wait for the watch event of a change that a direct read has already shown, before concluding that the
 * watch has missed it.
 */
const EVENT_LAG_MS = 500

/**
 * Reports whether the cached state of the given pods is current. The pods are read from the API server only if the pod
 * watch has delivered nothing lately. If the watch turns out to have missed a change, all informers list again.
 * @throws KubeError if a pod cannot be read
 */
export async function confirmView(
  session: ClusterSession,
  clock: Clock,
  podsOf: () => readonly TrimmedPod[],
): Promise<boolean> {
  const heardAt = session.heardAt(PODS)
  if (clock.now() - heardAt <= MAX_AGE_MS) return session.isCurrent()
  const unchanged = await mapConcurrently(podsOf(), PARALLEL_READS, async (pod) => {
    const current = await getIfPresent(session.client, PODS, refOfPod(pod))
    return current?.metadata.resourceVersion === pod.metadata.resourceVersion
  })
  if (unchanged.every(Boolean)) return session.isCurrent()
  await clock.after(EVENT_LAG_MS)
  if (session.heardAt(PODS) === heardAt) session.relist()
  return false
}
