/** Stores the marks of rounds in one ConfigMap of each cluster, with a key for each change. */

import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { parseJson } from '../../base/parse-json.ts'
import type { Account } from '../../core/maintain/account.ts'
import { RunError } from '../../core/maintain/maintain-request.ts'
import { changeOf, RUN_OBJECT, type RunRecord } from '../../core/maintain/record.ts'
import { type PodSummary, steadyControllers, summarizePod } from '../../core/maintain/rounds/changed-nodes.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { markAfterRun, markOfRound, type RoundMark } from '../../core/maintain/rounds/round-mark.ts'
import { readableMark } from '../../core/maintain/rounds/stored-mark.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { listInPages } from '../../kube/list-in-pages.ts'
import type { RunCluster } from '../caller.ts'
import type { Session } from '../session.ts'

const ROUNDS_OBJECT = { namespace: RUN_OBJECT.namespace, name: `${RUN_OBJECT.name}-rounds` }
/** As many changes as a node has receipts. */
const MAX_CHANGES = 20

const keyOf = (change: string): string => `${change.toLowerCase()}.v1.json`

type MarkedCluster = Pick<RunCluster, 'client' | 'clock'>

const markIn = (object: ConfigMap | undefined, key: string, now: number): RoundMark | undefined =>
  readableMark(parseJson(object?.data?.[key] ?? ''), now)

export const readMark = async ({ client, clock }: MarkedCluster, change: string): Promise<RoundMark | undefined> =>
  markIn(await getIfPresent(client, CONFIG_MAPS, ROUNDS_OBJECT), keyOf(change), clock.now())

function dataWith(object: ConfigMap | undefined, key: string, mark: RoundMark, now: number): Record<string, string> {
  const startOf = (other: string): string => markIn(object, other, now)?.startedAt ?? ''
  const others = Object.entries(object?.data ?? {})
    .filter(([other]) => other !== key)
    .sort(([a], [b]) => startOf(a).localeCompare(startOf(b)))
  return Object.fromEntries([...others.slice(1 - MAX_CHANGES), [key, JSON.stringify(mark)]])
}

async function store(client: KubeClient, object: ConfigMap | undefined, data: Record<string, string>): Promise<void> {
  await client[object ? 'replace' : 'create'](CONFIG_MAPS, { metadata: object?.metadata ?? ROUNDS_OBJECT, data })
}

/**
 * Writes what `next` returns, and asks it again after a conflict. Nothing is written if it returns undefined.
 * @throws KubeError if a request fails
 */
export async function updateMark(
  { client, clock }: MarkedCluster,
  change: string,
  next: (mark: RoundMark | undefined) => RoundMark | undefined,
): Promise<void> {
  const key = keyOf(change)
  for (;;) {
    const object = await getIfPresent(client, CONFIG_MAPS, ROUNDS_OBJECT)
    const mark = next(markIn(object, key, clock.now()))
    if (mark === undefined) return
    const data = dataWith(object, key, mark, clock.now())
    try {
      return await store(client, object, data)
    } catch (error) {
      if (!isKubeError(error, 'Conflict', 'AlreadyExists')) throw error
    }
  }
}

export const listPods = async ({ client, clock }: RunCluster): Promise<PodSummary[]> =>
  (await listInPages(client, PODS, (pod) => summarizePod(pod, clock.now()))).filter((pod) => pod !== undefined)

/** Whether the cluster has moved on from this round, so that a process which has slept through that must not write to it. */
export const isOver = (mark: RoundMark | undefined, { number, edition }: Round): boolean =>
  mark !== undefined && (mark.number - number || mark.edition - edition || Number(mark.ended !== undefined)) > 0

/** Stores that the round has reached the cluster. The caller holds the cluster's lock, and has changed nothing yet. */
export async function markBegun({ request: { inRound, options }, cluster }: Session): Promise<void> {
  if (inRound === undefined) return
  const { round } = inRound
  await updateMark(cluster, changeOf(options), (mark) => {
    if (isOver(mark, round))
      throw new RunError('Refused', `round ${round.number} has ended meanwhile`, {
        fix: 'repeat your command line',
        waitsFor: 'WorkingRun',
      })
    return markOfRound(mark, round, cluster.clock.now())
  })
}

/** Stores what a part of the cluster's run has achieved for its round. */
export async function markRun(
  { request: { inRound, options }, cluster }: Session,
  record: RunRecord,
  account: Account,
): Promise<void> {
  if (inRound === undefined) return
  const steady = steadyControllers(await listPods(cluster))
  const now = cluster.clock.now()
  await updateMark(cluster, changeOf(options), (stored) => {
    const before = markOfRound(stored, inRound.round, now)
    const mark = markAfterRun(before, record, account, now)
    // A workload that has begun to fail since the cluster was finished is not excused by a run that changes no node.
    return before.steady && mark.bakesFrom === before.bakesFrom ? mark : { ...mark, steady }
  })
}
