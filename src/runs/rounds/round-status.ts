/** Builds the table of a round, with a row for each cluster. The result of a round and `kobe node status --file` both print it. */

import { parseDuration } from '../../api/duration.ts'
import { describeOutcomes, type NodeAccount } from '../../api/node-outcomes.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { errorMessage } from '../../base/error-message.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { accountOf } from '../../core/maintain/account.ts'
import {
  describeControlNodes,
  type NodeStanding,
  ownSelectors,
  standingsOf,
} from '../../core/maintain/change-standing.ts'
import { isSameCommand } from '../../core/maintain/command-digest.ts'
import { isOfChange } from '../../core/maintain/going-ahead.ts'
import type { MaintainRequest } from '../../core/maintain/maintain-request.ts'
import { changeOf } from '../../core/maintain/record.ts'
import { bakedAt, type Wave } from '../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { hasReached, isFinishedIn } from '../../core/maintain/rounds/round-mark.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { RunCluster } from '../caller.ts'
import { listNodesFor } from '../history-store.ts'
import { readRun } from '../run-store.ts'
import { MAX_ANSWER_MS, type Reading, readCluster } from './cluster-watch.ts'

export interface ClusterRow {
  readonly context: string
  /** The number of its wave, from 1 on. */
  readonly wave: number
  /** `Waiting` has not been reached by the round with the present command. `Idle` has no due node, and needs no round. */
  readonly state: 'Waiting' | 'Working' | 'Unfinished' | 'Failed' | 'Baking' | 'Finished' | 'Idle' | 'Unreachable'
  readonly provenAt?: string
  readonly bakesUntil?: string
  readonly watchedUntil?: string
  readonly freeze?: string
  /** Why it has failed, or does not answer. */
  readonly why?: string
  /** The nodes that the round has left there. */
  readonly left: readonly NodeAccount[]
  readonly nodes: readonly NodeStanding[]
  /** The control nodes that lack the change, because the file names no group. */
  readonly controlNodes: readonly string[]
}

export interface Sighting {
  readonly context: string
  readonly now: number
  readonly reading?: Reading
  readonly nodes: readonly NodeStanding[]
  readonly controlNodes?: readonly string[]
  readonly why?: string
}

async function sight(
  context: string,
  cluster: RunCluster,
  request: MaintainRequest,
  signal: AbortSignal,
): Promise<Sighting> {
  const reading = await readCluster(cluster, request, signal)
  const all = await listNodesFor(cluster.client, changeOf(request.options))
  const stored = await readRun(cluster.client, all)
  const now = cluster.clock.now()
  const record = [stored?.record, stored?.waiting?.record].find((one) => isOfChange(request, one))
  const isAlive = record === stored?.record && reading.live !== undefined
  const olderThanMs = parseDuration(request.options.olderThan)
  const nodes = standingsOf(all, {
    selection: ownSelectors(request.selection, request.options),
    change: changeOf(request.options),
    since: olderThanMs && now - olderThanMs,
    unfinished: record ? accountOf(record, { nodes: all, now, isAlive }).nodes : [],
    now,
  })
  const lacking = nodes.filter(({ isControlNode, state }) => isControlNode && state !== 'Done')
  return {
    context,
    now,
    reading,
    nodes,
    controlNodes: request.options.hasDefaultGroup ? lacking.map(({ name }) => name) : [],
  }
}

/** Reads what the table needs from one cluster, and gives up on one that does not answer in time. */
export async function sightCluster(context: string, cluster: RunCluster, request: MaintainRequest): Promise<Sighting> {
  const done = new AbortController()
  const silent = (why: string): Sighting => ({ context, now: cluster.clock.now(), nodes: [], why })
  const sighting = sight(context, cluster, request, done.signal).catch((error: unknown) => {
    if (!isKubeError(error) && !done.signal.aborted) throw error
    return silent(errorMessage(error))
  })
  const late = cluster.clock.after(MAX_ANSWER_MS, done.signal).then(() => silent('a request is taking too long'))
  return await Promise.race([sighting, late]).finally(() => done.abort())
}

function stateOf({ reading, now }: Sighting, wave: Wave, round: Round): ClusterRow['state'] {
  if (reading === undefined) return 'Unreachable'
  const { mark, live, hasRun, failure } = reading
  if (live !== undefined && hasRun) return 'Working'
  if (mark === undefined || !hasReached(mark, round)) return 'Waiting'
  if (!isFinishedIn(mark, round)) return failure === undefined ? 'Unfinished' : 'Failed'
  return !mark.ended && now < bakedAt(mark, wave) ? 'Baking' : 'Finished'
}

function rowOf(sighting: Sighting, wave: Wave, round: Round): Omit<ClusterRow, 'wave'> {
  const { context, reading } = sighting
  const nodes = sighting.nodes.map((node): NodeStanding => {
    const isOutdated =
      node.state === 'Done' && node.receipt?.round === round.number && !isSameCommand(node.receipt.digest, round.digest)
    return isOutdated && !reading?.mark?.ended ? { ...node, state: 'Overdue', outcome: 'Outdated' } : node
  })
  const mark = hasReached(reading?.mark, round) ? reading?.mark : undefined
  const state = stateOf(sighting, wave, round)
  return omitUndefined<Omit<ClusterRow, 'wave'>>({
    ...{ context, state, nodes },
    controlNodes: sighting.controlNodes ?? [],
    provenAt: mark?.provenAt,
    bakesUntil: mark && state === 'Baking' ? formatTimestamp(bakedAt(mark, wave)) : undefined,
    watchedUntil: mark?.watchedUntil,
    freeze: reading?.freeze,
    why: sighting.why ?? reading?.failure,
    left: state === 'Working' ? [] : (mark?.left ?? []),
  })
}

export const rowsOf = (waves: readonly Wave[], sightings: readonly Sighting[], round: Round): ClusterRow[] =>
  waves.flatMap((wave, index) =>
    sightings
      .filter(({ context }) => wave.contexts.includes(context))
      .map((sighting) => ({ wave: index + 1, ...rowOf(sighting, wave, round) })),
  )

/** Returns what a row says beyond its state. */
export function remarksOf({ bakesUntil, freeze, why, left, nodes, controlNodes }: ClusterRow): string[] {
  const excused = nodes.filter(({ state }) => state === 'Excused').length
  const young =
    excused > 0 ? `${plural(excused, 'node is', 'nodes are')} younger than olderThan, and not overdue yet` : undefined
  const control = controlNodes.length > 0 ? describeControlNodes(controlNodes) : undefined
  return [bakesUntil && `until ${bakesUntil}`, freeze, why, ...describeOutcomes(left), young, control].filter(
    (part) => part !== undefined,
  )
}

export const describeRow = (row: ClusterRow): string =>
  `${row.context}: ${row.state}${remarksOf(row).length > 0 ? ` (${remarksOf(row).join('. ')})` : ''}`
