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
const SAMPLE_SIZE = 500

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
export const confirmView = (
  session: ClusterSession,
  clock: Clock,
  podsOf: () => readonly TrimmedPod[],
): Promise<boolean> =>
  confirm(session, clock, async () => {
    const unchanged = await mapConcurrently(podsOf(), PARALLEL_READS, async (pod) => {
      const current = await getIfPresent(session.client, PODS, refOfPod(pod))
      return current?.metadata.resourceVersion === pod.metadata.resourceVersion
    })
    return unchanged.every(Boolean)
  })

/**
 * Does the same as `confirmView` for one page of the cluster's pods. A result speaks for all workloads, and would
 * otherwise leave out the gaps that began while the watch was silent.
 * @throws KubeError if the pods cannot be listed
 */
export const confirmResult = (session: ClusterSession, clock: Clock): Promise<boolean> =>
  confirm(session, clock, async () => {
    const page = await session.client.list(PODS, { limit: SAMPLE_SIZE })
    const listed = new Map(page.items.map(({ metadata }) => [metadata.uid, metadata.resourceVersion]))
    return session.pods.list().every(({ metadata }) => {
      const current = listed.get(metadata.uid)
      return current === undefined ? page.continue !== undefined : current === metadata.resourceVersion
    })
  })

async function confirm(session: ClusterSession, clock: Clock, isUnchanged: () => Promise<boolean>): Promise<boolean> {
  const heardAt = session.heardAt(PODS)
  if (clock.now() - heardAt <= MAX_AGE_MS || (await isUnchanged())) return session.isCurrent()
  await clock.after(EVENT_LAG_MS)
  if (session.heardAt(PODS) === heardAt) session.relist()
  return false
}
