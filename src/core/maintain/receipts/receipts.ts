/** Reads and plans the receipts in which a node remembers each change, so that one change cannot stand in for another. */

import type { Node } from '../../../api/builtin/node.ts'
import { parseDuration } from '../../../api/duration.ts'
import type { NodeAccount, NodeOutcome } from '../../../api/node-outcomes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { coversScripts, isSameCommand } from '../command/command-digest.ts'
import {
  changeOf,
  hasBegun,
  isFinished,
  isSameChange,
  type RunRecord,
  unprovenNodes,
  wayOfRun,
} from '../record/record.ts'
import { isSuspectOfRun, leftCordonsOf, nodesByName } from '../turns/node-changes.ts'
import { type AnyTurn, isTurn, lastSuccessOf, lastTurnOf, successAfter } from './last-turn.ts'

/**
 * What became of the node in the last run of one change. `digest` is that of its command. Only the
 * receipt of a schedule has `command`, because only a schedule goes on after another change has replaced the node's last turn.
 */
export type Receipt = AnyTurn & {
  readonly change: string
  readonly digest?: string
  /** The number of the round, if a file with waves has brought the change. */
  readonly round?: number
  /** Set if the run has stopped working before a moved pod had proven the change on this node. */
  readonly isUnproven?: true
  /** When the command began in a turn that has not succeeded. Without it, the turn has changed no node that was Ready. */
  readonly begunAt?: string
  /** Since when the node has been waiting for Jobs, whatever their pods. */
  readonly waitsSince?: string
  /** Set unless the change is applied once. Earlier releases did not store it. */
  readonly recurs?: true
}

const MAX_RECEIPTS = 20

const isReceipt = (value: Receipt | null): value is Receipt => typeof value?.change === 'string' && isTurn(value)

/** The receipts of recurring changes are dropped last, because every night depends on them. */
function withNewest(receipts: readonly Receipt[], newest: Receipt): Receipt[] {
  const others = receipts.filter(({ change }) => !isSameChange(change, newest.change))
  const rank = ({ recurs, command, change }: Receipt): number => Number(!!recurs || !!command || change === 'scheduled')
  const dropped = others.toSorted((a, b) => rank(a) - rank(b)).slice(0, Math.max(0, others.length + 1 - MAX_RECEIPTS))
  return [...others.filter((one) => !dropped.includes(one)), newest]
}

/** Returns the node's receipts, oldest first. A turn without a change is from a release that had none, and counts as `scheduled`. */
export const receiptsOf = memoize((node: Node): Receipt[] => {
  const stored = parseJson(node.metadata.annotations?.[Annotation.receipts] ?? '[]')
  const receipts = Array.isArray(stored) ? stored.filter(isReceipt) : []
  const last = lastTurnOf(node)
  const isKnown = last === undefined || last.change !== undefined || receipts.some(({ time }) => time >= last.time)
  return isKnown ? receipts : withNewest(receipts, { ...last, change: 'scheduled' })
})

export const receiptFor = (node: Node, change: string): Receipt | undefined =>
  receiptsOf(node).find((one) => isSameChange(one.change, change))

export const mayHaveForgotten = (node: Node, change: string): boolean =>
  receiptsOf(node).length >= MAX_RECEIPTS && receiptFor(node, change) === undefined

export const FORGOTTEN = `its record of the change is forgotten, because a node keeps only ${MAX_RECEIPTS}`

/** Returns when the present command began on the node in this round, also if an earlier run of the round has begun it. */
function begunAtOf(node: Node, { options, commands }: RunRecord): string | undefined {
  const isOfRound = (digest: string | undefined): boolean =>
    options.round !== undefined && isSameCommand(digest, options.commandDigest)
  const command = commands.get(node.metadata.name)
  if (hasBegun(command) && !command.wasDown && isOfRound(command.digest)) return command.startedAt
  const { round, digest, begunAt } = receiptFor(node, changeOf(options)) ?? {}
  return round === options.round && isOfRound(digest) ? begunAt : undefined
}

/** Returns the receipts that the node has after this turn. */
export function receiptsAfter(node: Node, { command, ...turn }: AnyTurn, record: RunRecord): Receipt[] {
  const { options } = record
  const change = changeOf(options)
  // A later run takes a node for a change that is applied once only to correct it, so the earlier success no longer counts.
  const before = [receiptFor(node, change)].find((one) => !options.isAppliedOnce || one?.run === turn.run)
  const isAssumed = turn.outcome === 'Succeeded' && command?.outcome === 'Assumed'
  const receipt = omitUndefined<Receipt>({
    ...turn,
    outcome: isAssumed ? 'Assumed' : turn.outcome,
    change,
    digest: command?.digest ?? options.commandDigest,
    round: options.round,
    begunAt: turn.outcome === 'Succeeded' ? undefined : begunAtOf(node, record),
    recurs: !options.isAppliedOnce || undefined,
    command: options.scheduled ? command : undefined,
    succeededAt: successAfter(before, omitUndefined({ ...turn, command })),
  })
  return withNewest(receiptsOf(node), receipt)
}

/** The turns themselves write the successes. A node that only waits for its turn keeps the receipt that it has. */
const CORRECTED: readonly NodeOutcome[] = ['Suspect', 'Failed', 'Unknown', 'Blocked', 'Skipped', 'Outdated']

/**
 * Returns the new receipts of the nodes whose receipt says something else than the account. That is how a node which
 * has had no turn can still say why it lacks the change, once the run's record is gone.
 */
export function planReceipts(
  record: RunRecord,
  accounts: readonly NodeAccount[],
  nodes: readonly Node[],
  now: number,
): [Node, Receipt[]][] {
  if (wayOfRun(record.options) !== 'Maintain') return []
  const byName = nodesByName(nodes)
  const unproven = new Set(carriesProofOver(record) ? unprovenNodes(record).slice(-MAX_UNPROVEN) : [])
  return accounts.flatMap((account): [Node, Receipt[]][] => {
    const node = byName.get(account.node)
    if (node === undefined) return []
    if (needsCorrection(record, node, account)) return [[node, corrected(record, node, account, now)]]
    const own = receiptFor(node, changeOf(record.options))
    const isUnproven = (account.outcome === 'Succeeded' && unproven.has(account.node)) || undefined
    if (own?.run !== record.id || own.isUnproven === isUnproven) return []
    return [[node, withNewest(receiptsOf(node), omitUndefined<Receipt>({ ...own, isUnproven }))]]
  })
}

/** More nodes stay unproven only where no pod can move, and a later run would then have nothing to try them with either. */
const MAX_UNPROVEN = 5

const carriesProofOver = ({ options }: RunRecord): boolean =>
  changeOf(options) !== 'manual' && !options.overrides?.allowPendingPods

/**
 * Returns the nodes that the last run of the change has left unproven. A schedule that finds one node due each night
 * would otherwise give a bad command to the next node before any pod has run on the last one.
 */
export function leftUnproven({ options }: RunRecord, nodes: readonly Node[]): string[] {
  const receipts = nodes.flatMap((node) => {
    const receipt = receiptFor(node, changeOf(options))
    return receipt?.outcome === 'Succeeded' ? { node, ...receipt } : []
  })
  const latest = receipts.toSorted((a, b) => a.time.localeCompare(b.time)).at(-1)?.run
  return receipts.flatMap(({ node, run, isUnproven }) =>
    isUnproven && run === latest && (lastTurnOf(node)?.run === run || receiptsOf(node).at(-1)?.isUnproven)
      ? node.metadata.name
      : [],
  )
}

function needsCorrection({ id, options }: RunRecord, node: Node, { outcome, jobWait }: NodeAccount): boolean {
  const before = receiptFor(node, changeOf(options))
  if (!CORRECTED.includes(outcome)) return false
  // A skipped node keeps what its turn has found, and a run without a name has no change that a node could lack.
  if (outcome === 'Skipped' && (before?.run === id || isSuspectOfRun(node))) return false
  return before?.run === id
    ? before.outcome !== outcome || before.waitsSince !== jobWait?.since
    : changeOf(options) !== 'manual'
}

function corrected(record: RunRecord, node: Node, { outcome, why, jobWait }: NodeAccount, now: number): Receipt[] {
  const { id, options, parts, commands } = record
  const before = receiptFor(node, changeOf(options))
  const first = { time: formatTimestamp(now), seconds: 0, run: id, user: parts?.at(-1)?.user ?? 'an unknown user' }
  const command = commands.get(node.metadata.name)
  const turn = {
    ...(before?.run === id ? before : first),
    reason: options.reason,
    outcome,
    cause: why,
    waitsSince: jobWait?.since,
  }
  return receiptsAfter(node, omitUndefined({ ...turn, command: isFinished(command) ? command : undefined }), record)
}

export interface Standing {
  /** The node's last turn for the change. */
  readonly receipt: Receipt | undefined
  readonly succeededAt: string | undefined
  /** Whether it has succeeded after `since`, and a later failure has not left the node cordoned. */
  readonly hasChange: boolean
}

/** Says whether a node has had a change since a time. A person's run stands in for the schedule, so `manual` also counts `scheduled`. */
export function standingOf(node: Node, change: string, since: number, now: number): Standing {
  const names = isSameChange(change, 'manual') ? [change, 'scheduled'] : [change]
  const receipts = receiptsOf(node).filter((one) => names.some((name) => isSameChange(name, one.change)))
  const succeededAt = receipts
    .flatMap((one) => lastSuccessOf(one, now) ?? [])
    .sort()
    .at(-1)
  const isCordoned = leftCordonsOf(node).some((one) => isSameChange(one, change))
  const hasChange = !isCordoned && momentOf(succeededAt, Number.NEGATIVE_INFINITY) > since
  return { receipt: receipts.at(-1), succeededAt, hasChange }
}

const isCorrected = (had: string | undefined, present = had): boolean =>
  coversScripts(had) && !isSameCommand(had, present)

/**
 * Returns true if the node needs no turn, because it has had the change within `--older-than`, or at all if that is
 * applied once. In the present round, and for a change that is applied once, that must have been with the present command.
 */
export function hasHadChange({ options, startedAt }: RunRecord, node: Node, now: number): boolean {
  const { olderThan, isAppliedOnce, round, commandDigest } = options
  if (isSuspectOfRun(node)) return false
  const own = round === undefined ? undefined : receiptFor(node, changeOf(options))
  if (own !== undefined && own.round === round && ['Succeeded', 'Assumed'].includes(own.outcome))
    return isSameCommand(own.digest, commandDigest)
  if (olderThan === undefined && !isAppliedOnce) return false
  const since = olderThan === undefined ? 0 : momentOf(startedAt, 0) - (parseDuration(olderThan) ?? 0)
  const { hasChange, receipt: { digest } = {} } = standingOf(node, changeOf(options), since, now)
  return hasChange && !(isAppliedOnce && isCorrected(digest, commandDigest))
}
