/** Builds the table of a round, with a row for each cluster. The result of a round and `kobe node status --file` both print it. */

import type { Node } from '../../api/builtin/node.ts'
import { parseDuration } from '../../api/duration.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { describeOutcomes, hasGoneWrong, type NodeAccount, namesOf } from '../../api/node-outcomes.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { someOf } from '../../base/some-of.ts'
import { isSameCommand } from '../../core/maintain/command/command-digest.ts'
import { isKeptCordoned, leftNodes } from '../../core/maintain/end/account.ts'
import type { MaintainRequest } from '../../core/maintain/maintain-request.ts'
import {
  describeControlNodes,
  type NodeStanding,
  ownSelectors,
  standingsOf,
} from '../../core/maintain/receipts/change-standing.ts'
import { changeOf } from '../../core/maintain/record/record.ts'
import { approvalOf } from '../../core/maintain/rounds/decisions.ts'
import { bakedAt } from '../../core/maintain/rounds/plan-round.ts'
import type { Round, Wave } from '../../core/maintain/rounds/round.ts'
import { hasReached, isFinishedIn, type RoundMark } from '../../core/maintain/rounds/round-mark.ts'
import { momentOf } from '../../core/nodes/state/run-facts.ts'
import { ifKubeError } from '../../kube/errors.ts'
import { readChange } from '../history-store.ts'
import type { ClusterWatch, Reading } from './cluster-watch.ts'
import type { ClusterRow } from './round-caller.ts'
import type { RoundJudge } from './round-judge.ts'
import { inAll, type RoundSession } from './round-session.ts'

/** What the nodes of a cluster say about the change. */
interface NodeStandings extends Pick<ClusterRow, 'nodes' | 'controlNodes' | 'cordoned' | 'down'> {
  /** The nodes that its unfinished run has left, if it has one. */
  readonly left: readonly NodeAccount[] | undefined
}

async function readStandings({ cluster, reading }: ClusterWatch, request: MaintainRequest): Promise<NodeStandings> {
  const isWorking = (): boolean => reading?.live !== undefined
  const { nodes: all, now, record, account } = await readChange(cluster, changeOf(request.options), isWorking)
  const olderThanMs = parseDuration(request.options.olderThan)
  const nodes = standingsOf(all, {
    selection: ownSelectors(request.selection, request.options),
    change: changeOf(request.options),
    since: olderThanMs && now - olderThanMs,
    unfinished: account?.nodes ?? [],
    now,
  })
  const lacking = nodes.filter(
    ({ isControlNode, state }) => request.options.hasDefaultGroup && isControlNode && state !== 'Done',
  )
  const namesWhere = (test: (node: Node) => boolean): string[] => all.filter(test).map(({ metadata }) => metadata.name)
  return {
    nodes,
    controlNodes: lacking.map(({ name }) => name),
    cordoned: isWorking() ? [] : namesWhere((node) => isKeptCordoned(node, record)),
    down: namesWhere((node) => !hasReadyCondition(node)),
    left: account && leftNodes(account),
  }
}

function stateOf({ mark, live, record, failure }: Reading, wave: Wave, round: Round, now: number): ClusterRow['state'] {
  if (live !== undefined && record) return 'Working'
  if (mark === undefined || !hasReached(mark, round)) return 'Waiting'
  if (!isFinishedIn(mark, round)) return failure === undefined ? 'Unfinished' : 'Failed'
  return mark.ended ? 'Finished' : stateOfFinished(mark, wave, now)
}

function stateOfFinished(mark: RoundMark, wave: Wave, now: number): ClusterRow['state'] {
  // Without a proof, the cluster gets the command again.
  if (mark.provesFrom !== undefined && mark.bakesFrom === undefined) return 'Unfinished'
  return now < bakedAt(mark, wave) ? 'Baking' : 'Finished'
}

/** A process that watches says so in the mark once a minute, so one that has been killed counts for this long. */
export const MAX_UNWATCHED_MS = 120_000

function ofMark(mark: RoundMark, wave: Wave, state: ClusterRow['state'], now: number): Partial<ClusterRow> {
  const { provenAt, watchedUntil, watchedBy, ended } = mark
  const isWatched = !ended && now - momentOf(watchedUntil, 0) <= MAX_UNWATCHED_MS
  const bakesUntil = state === 'Baking' ? formatTimestamp(bakedAt(mark, wave)) : undefined
  return omitUndefined({ provenAt, bakesUntil, watchedUntil, watchedBy: isWatched ? watchedBy : undefined })
}

const withOutdated = (nodes: readonly NodeStanding[], round: Round): NodeStanding[] =>
  nodes.map((node) => {
    const isOutdated =
      node.state === 'Done' && node.receipt?.round === round.number && !isSameCommand(node.receipt.digest, round.digest)
    return isOutdated ? { ...node, state: 'Overdue', outcome: 'Outdated' } : node
  })

const remarksOfMark = ({ isCarriedOver, provenAt, setback, isPassed }: RoundMark): string[] => [
  ...(isCarriedOver && provenAt ? ['Its proof is that of an earlier round'] : []),
  ...(setback && !isPassed ? [`It had to begin anew, because ${setback}`] : []),
]

function ofJudgement(
  watch: ClusterWatch,
  judge: RoundJudge,
  own: ClusterRow['state'],
): Pick<ClusterRow, 'state' | 'why' | 'remarks'> {
  const { trouble, remarks = [], mark } = judge.judgementOf(watch) ?? {}
  const all = [...remarks, ...(mark ? remarksOfMark(mark) : [])]
  return omitUndefined({
    state: trouble && (own === 'Baking' || own === 'Finished') ? 'Unhealthy' : own,
    why: [watch.reading?.failure ?? [], trouble?.message ?? []].flat().join('. ') || undefined,
    remarks: all.length > 0 ? all : undefined,
  })
}

/** A cluster that holds no later wave has still not finished well if a node has failed there, or if none has the change. */
function ofThrough(
  state: ClusterRow['state'],
  left: readonly NodeAccount[],
  { nodes }: NodeStandings,
  judge: RoundJudge,
): Pick<ClusterRow, 'state' | 'isThrough'> {
  if (state !== 'Baking' && state !== 'Finished') return { state }
  if (state === 'Finished' && left.some(hasGoneWrong)) return { isThrough: true, state: 'Failed' }
  const isInVain =
    state === 'Baking' ? judge.rejectedError() : left.length > 0 && nodes.every((one) => one.state !== 'Done')
  return { isThrough: true, state: isInVain ? 'Unfinished' : state }
}

function approvalIn(watch: ClusterWatch, wave: Wave, { round, decisions }: RoundJudge): ClusterRow['approval'] {
  if (!wave.needsApproval || isFinishedIn(watch.reading?.mark, round)) return undefined
  return approvalOf(decisions, round, watch) ? 'Given' : 'Missing'
}

const whyUnread = ({ state }: ClusterWatch, standings: NodeStandings | string): string =>
  typeof standings === 'string' ? standings : (state.silence?.message ?? 'it has not answered yet')

function rowOf(
  watch: ClusterWatch,
  standings: NodeStandings | string,
  wave: Wave,
  judge: RoundJudge,
): Omit<ClusterRow, 'wave'> {
  const {
    context,
    reading,
    state: { now },
  } = watch
  const { round } = judge
  if (typeof standings === 'string' || reading === undefined)
    return {
      ...UNSEEN,
      context,
      state: watch.isLoggedOut ? 'Unauthorized' : 'Unreachable',
      why: whyUnread(watch, standings),
      left: [],
    }
  const mark = hasReached(reading.mark, round) ? reading.mark : undefined
  const judged = ofJudgement(watch, judge, stateOf(reading, wave, round, now))
  // A process that was killed has not told the mark which nodes it has left.
  const left = (mark && !mark.isFinished && standings.left) || mark?.left || []
  return omitUndefined<Omit<ClusterRow, 'wave'>>({
    context,
    ...judged,
    ...ofThrough(judged.state, left, standings, judge),
    ...(mark && ofMark(mark, wave, judged.state, now)),
    nodes: reading.mark?.ended ? standings.nodes : withOutdated(standings.nodes, round),
    controlNodes: standings.controlNodes,
    cordoned: standings.cordoned,
    down: standings.down,
    freeze: reading.freeze,
    approval: approvalIn(watch, wave, judge),
    left: judged.state === 'Working' ? [] : left,
  })
}

const UNSEEN: NodeStandings = { nodes: [], controlNodes: [], cordoned: [], down: [], left: undefined }

/** Returns the table from the clusters' last readings, and gives up on a cluster whose nodes do not arrive in time. */
export async function readRows(session: RoundSession, judge: RoundJudge): Promise<ClusterRow[]> {
  const { request, waves } = session.asked
  const byCluster = new Map<ClusterWatch, NodeStandings | string>()
  await inAll(session, async (watch) => {
    const standings =
      watch.state.silence?.message ?? (await readStandings(watch, request).catch(ifKubeError((why) => why)))
    if (!session.caller.cancel.aborted) byCluster.set(watch, standings)
  })
  // An interrupted process waits for no list, and still knows how far each cluster is.
  const missing = session.caller.cancel.aborted ? UNSEEN : 'a request is taking too long'
  return waves.flatMap((wave, index) =>
    session.watches
      .filter(({ context }) => wave.contexts.includes(context))
      .map((watch) => ({
        wave: index + 1,
        ...rowOf(watch, byCluster.get(watch) ?? missing, wave, judge),
      })),
  )
}

/** Names the nodes that lack the change although the round is through with their cluster, unless it has left them. */
function describeLacking({ isThrough, state, nodes, left, controlNodes, cordoned, down }: ClusterRow): string[] {
  const named = new Set([...namesOf(left), ...controlNodes])
  const lacking =
    isThrough || state === 'Idle' ? nodes.filter((one) => one.state !== 'Done' && !named.has(one.name)) : []
  const titleOf = ({ name, state: own, outcome }: NodeStanding): string => {
    if (down.includes(name)) return 'Down, and without the change'
    if (outcome !== 'Pending') return outcome
    return own === 'Excused' && !cordoned.includes(name)
      ? 'Younger than olderThan, and not overdue yet'
      : 'Without the change'
  }
  return [...Map.groupBy(lacking, titleOf)].map(([title, same]) => `${title}: ${someOf(same.map(({ name }) => name))}`)
}

/** Returns what a row says beyond its state. */
export function remarksOf(row: ClusterRow): string[] {
  const { state, bakesUntil, freeze, why, left, controlNodes, cordoned, approval, remarks = [] } = row
  return [
    state === 'Baking' ? `until ${bakesUntil}` : undefined,
    freeze,
    approval && { Missing: 'it needs an approval', Given: 'it is approved' }[approval],
    why,
    ...remarks,
    ...describeOutcomes(left),
    ...describeLacking(row),
    cordoned.length > 0 ? `Still cordoned: ${someOf(cordoned)}` : undefined,
    controlNodes.length > 0 ? describeControlNodes(controlNodes) : undefined,
  ].filter((part) => part !== undefined)
}

export const describeRow = (row: ClusterRow): string =>
  `${row.context}: ${row.state}${remarksOf(row).length > 0 ? ` (${remarksOf(row).join('. ')})` : ''}`
