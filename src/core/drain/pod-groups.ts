/**
 * Recognizes the groups of a LeaderWorkerSet. A group is a leader pod and its workers, which serve only together.
 *
 * The leaders belong to a StatefulSet with the name of the LeaderWorkerSet. Each leader owns a further StatefulSet with
 * its workers. By default the loss of any pod recreates its whole group, and so the workers' StatefulSet gets a new UID.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { KubeObject } from '../../api/resource.ts'

const SET_NAME = 'leaderworkerset.sigs.k8s.io/name'
const GROUP_KEY = 'leaderworkerset.sigs.k8s.io/group-key'
const WORKER_INDEX = 'leaderworkerset.sigs.k8s.io/worker-index'

/** The annotation of each pod with the number of pods in its group, including the leader. */
export const GROUP_SIZE = 'leaderworkerset.sigs.k8s.io/size'

/** Returns the name of the LeaderWorkerSet that a pod or a StatefulSet belongs to, if any. */
export const groupSetOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[SET_NAME]

/** Returns the key of the group that a pod or a StatefulSet of workers belongs to, if any. A recreated group has the same key. */
export const groupKeyOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[GROUP_KEY]

export const isGroupWorker = (pod: TrimmedPod): boolean =>
  groupKeyOf(pod) !== undefined && (pod.metadata.labels?.[WORKER_INDEX] ?? '0') !== '0'

export const groupSizeOf = ({ metadata }: TrimmedPod): number => Number(metadata.annotations?.[GROUP_SIZE]) || 1
