/** Stores the marks of rounds, and the rejections and approvals, in one ConfigMap of each cluster. Each change has a key for either. */

import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import { parseJson } from '../../base/parse-json.ts'
import type { Account } from '../../core/maintain/end/account.ts'
import { RunError } from '../../core/maintain/maintain-request.ts'
import { changeOf, RUN_OBJECT, type RunRecord } from '../../core/maintain/record/record.ts'
import { type Decisions, describeRejection, NO_DECISIONS, rejectionOf } from '../../core/maintain/rounds/decisions.ts'
import { steadyControllers } from '../../core/maintain/rounds/failing-workloads.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { hasEarlierStart, markAfterRun, markOfRound, type RoundMark } from '../../core/maintain/rounds/round-mark.ts'
import { readableDecisions, readableMark } from '../../core/maintain/rounds/stored-values.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { RunCluster } from '../caller.ts'
import type { Run } from '../follow-run.ts'
import type { Session } from '../session.ts'

const ROUNDS_OBJECT = { namespace: RUN_OBJECT.namespace, name: `${RUN_OBJECT.name}-rounds` }
/** As many changes as a node has receipts. */
const MAX_CHANGES = 20
const MARK_SUFFIX = '.v1.json'

const keysOf = (change: string) => ({
  mark: change.toLowerCase() + MARK_SUFFIX,
  decisions: `${change.toLowerCase()}.v1.decisions`,
})

type MarkedCluster = Pick<RunCluster, 'client' | 'clock'>

/** What a cluster has stored about the rounds of one change. */
export interface Stored {
  readonly mark: RoundMark | undefined
  readonly decisions: Decisions
}

const markIn = (text: string | undefined, now: number): RoundMark | undefined =>
  readableMark(parseJson(text ?? ''), now)

function storedIn(object: ConfigMap | undefined, change: string, now: number): Stored {
  const keys = keysOf(change)
  const { [keys.mark]: mark, [keys.decisions]: text } = object?.data ?? {}
  return { mark: markIn(mark, now), decisions: text === undefined ? NO_DECISIONS : readableDecisions(text, now) }
}

export const readStored = async ({ client, clock }: MarkedCluster, change: string): Promise<Stored> =>
  storedIn(await getIfPresent(client, CONFIG_MAPS, ROUNDS_OBJECT), change, clock.now())

/** Returns the changes that have an unfinished round in the cluster. */
export async function openChanges({ client, clock }: MarkedCluster): Promise<string[]> {
  const { data = {} } = (await getIfPresent(client, CONFIG_MAPS, ROUNDS_OBJECT)) ?? {}
  return Object.entries(data).flatMap(([key, text]) => {
    const mark = key.endsWith(MARK_SUFFIX) ? markIn(text, clock.now()) : undefined
    return mark && !mark.ended ? key.slice(0, -MARK_SUFFIX.length) : []
  })
}

/** The oldest marks of other changes make room. Their decisions never do, because a rejected command would then run again. */
function dataWith(object: ConfigMap | undefined, change: string, { mark, decisions }: Partial<Stored>, now: number) {
  const keys = keysOf(change)
  const entries = Object.entries(object?.data ?? {})
  const dropped = entries
    .filter(([key]) => key !== keys.mark && key.endsWith(MARK_SUFFIX))
    .map(([key, text]) => ({ key, startedAt: markIn(text, now)?.startedAt ?? '' }))
    .sort((a, b) => b.startedAt.localeCompare(a.startedAt))
    .slice(MAX_CHANGES - 1)
  return {
    ...Object.fromEntries(entries.filter(([key]) => !dropped.some((one) => one.key === key))),
    ...(mark && { [keys.mark]: JSON.stringify(mark) }),
    ...(decisions && { [keys.decisions]: JSON.stringify(decisions) }),
  }
}

function ignoreConflict(error: unknown): undefined {
  if (!isKubeError(error, 'Conflict', 'AlreadyExists')) throw error
}

/**
 * Writes what `next` returns, and asks it again after a conflict. Nothing is written if it returns undefined. Returns
 * what the cluster has afterwards.
 * @throws KubeError if a request fails
 */
export async function updateStored(
  { client, clock }: MarkedCluster,
  change: string,
  next: (stored: Stored) => Partial<Stored> | undefined,
): Promise<Stored> {
  for (;;) {
    const object = await getIfPresent(client, CONFIG_MAPS, ROUNDS_OBJECT)
    const stored = storedIn(object, change, clock.now())
    const written = next(stored)
    if (written === undefined) return stored
    const draft = { metadata: object?.metadata ?? ROUNDS_OBJECT, data: dataWith(object, change, written, clock.now()) }
    const answer = await client[object ? 'replace' : 'create'](CONFIG_MAPS, draft).catch(ignoreConflict)
    if (answer) return storedIn(answer, change, clock.now())
  }
}

/** Does the same for the mark alone. */
export async function updateMark(
  cluster: MarkedCluster,
  change: string,
  next: (mark: RoundMark | undefined) => RoundMark | undefined,
): Promise<void> {
  await updateStored(cluster, change, (stored) => {
    const mark = next(stored.mark)
    return mark && { mark }
  })
}

/** Whether the cluster has moved on from this round, so that a process which has slept through that must not write to it. */
export const isOver = (mark: RoundMark | undefined, { number, edition }: Round): boolean =>
  mark !== undefined && (mark.number - number || mark.edition - edition || Number(mark.ended !== undefined)) > 0

/** Keeps a command that a round has rejected from a run of the same change without waves. */
export async function refuseRejected({ request, cluster, caller }: Session, { options }: RunRecord): Promise<void> {
  const { change, commandDigest: digest } = options
  if (change === undefined || digest === undefined || request.inRound || request.retry.length > 0) return
  const { mark, decisions } = await readStored(cluster, change).catch((error: unknown): Stored => {
    if (!isKubeError(error, 'Forbidden')) throw error
    caller.say('Warning', `warning: cannot check whether a round has rejected this command: ${error.message}`)
    return { mark: undefined, decisions: NO_DECISIONS }
  })
  const rejection = rejectionOf(decisions, { digest, baseDigest: digest, edition: mark?.edition ?? 0 })
  if (rejection)
    throw new RunError('Refused', `a round of ${change} has rejected this command`, {
      why: describeRejection(rejection),
      fix: 'correct the command; if it is not to blame, run `kobe node approve` with the --file of that round',
    })
}

type Running = Session & Pick<Run, 'runner'>

/** Stores that the round has reached the cluster. The caller holds the cluster's lock, and has changed nothing yet. */
export async function markBegun({ request: { inRound, options }, cluster, runner }: Running): Promise<void> {
  if (inRound === undefined) return
  const { round } = inRound
  const steady = steadyControllers(await runner.pods(), cluster.clock.now())
  await updateMark(cluster, changeOf(options), (mark) => {
    if (isOver(mark, round) || hasEarlierStart(mark, round))
      throw new RunError('Refused', `another process has ended or begun round ${round.number} meanwhile`, {
        fix: 'repeat your command line',
        waitsFor: 'WorkingRun',
      })
    return markOfRound(mark, round, cluster.clock.now(), steady)
  })
}

/** Stores what a part of the cluster's run has achieved for its round. */
export async function markRun(
  { request: { inRound, options }, cluster, runner }: Running,
  record: RunRecord,
  account: Account,
): Promise<void> {
  if (inRound === undefined) return
  const now = cluster.clock.now()
  const steady = steadyControllers(await runner.pods(), now)
  await updateMark(cluster, changeOf(options), (stored) =>
    markAfterRun(markOfRound(stored, inRound.round, now, steady), record, account, now),
  )
}
