/** Reads and plans the receipts in which a node remembers each change, so that one change cannot stand in for another. */

import type { Node } from '../../api/builtin/node.ts'
import { parseDuration } from '../../api/duration.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { parseJson } from '../../base/parse-json.ts'
import { momentOf } from '../nodes/state/run-facts.ts'
import { isTurn, type LastTurn, lastSuccessOf, lastTurnOf, successAfter } from './last-turn.ts'
import { isSuspectOfRun } from './node-changes.ts'
import { changeOf, isSameChange, type RunRecord } from './record.ts'

/** The last turn of one change. `digest` is that of its command, salted with `run`. */
export type Receipt = Omit<LastTurn, 'command' | 'change'> & { readonly change: string; readonly digest?: string }

const MAX_RECEIPTS = 20

const isReceipt = (value: Receipt | null): value is Receipt => typeof value?.change === 'string' && isTurn(value)

const withNewest = (receipts: readonly Receipt[], newest: Receipt): Receipt[] =>
  [...receipts.filter(({ change }) => !isSameChange(change, newest.change)), newest].slice(-MAX_RECEIPTS)

/** Returns the node's receipts, oldest first. A turn without a change is from a release that had none, and counts as `scheduled`. */
export function receiptsOf(node: Node): Receipt[] {
  const stored = parseJson(node.metadata.annotations?.[Annotation.receipts] ?? '[]')
  const receipts = Array.isArray(stored) ? stored.filter(isReceipt) : []
  const last = lastTurnOf(node)
  if (last === undefined || last.change !== undefined) return receipts
  const { command: _ofRun, ...turn } = last
  return withNewest(receipts, { ...turn, change: 'scheduled' })
}

/** Returns the receipts that the node has after this turn. */
export function receiptsAfter(node: Node, { command, ...turn }: LastTurn, { options }: RunRecord): Receipt[] {
  const receipts = receiptsOf(node)
  const change = changeOf(options)
  const before = receipts.find((one) => isSameChange(one.change, change))
  const receipt = { ...turn, change, digest: command?.digest ?? options.commandDigest }
  return withNewest(receipts, omitUndefined<Receipt>({ ...receipt, succeededAt: successAfter(before, turn) }))
}

export interface Standing {
  /** The node's last turn for the change. */
  readonly receipt: Receipt | undefined
  readonly succeededAt: string | undefined
  /** Whether it has succeeded after `since`. */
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
  return { receipt: receipts.at(-1), succeededAt, hasChange: momentOf(succeededAt, Number.NEGATIVE_INFINITY) > since }
}

/** Returns true if the node needs no turn, because it has had the change within `--older-than`, or at all if that is applied once. */
export function hasHadChange({ options, startedAt }: RunRecord, node: Node, now: number): boolean {
  const { olderThan, isAppliedOnce } = options
  if ((olderThan === undefined && !isAppliedOnce) || isSuspectOfRun(node)) return false
  const since = olderThan === undefined ? 0 : momentOf(startedAt, 0) - (parseDuration(olderThan) ?? 0)
  return standingOf(node, changeOf(options), since, now).hasChange
}
