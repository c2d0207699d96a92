/** Says which nodes have a change, and why each other one lacks it. */

import type { Node } from '../../../api/builtin/node.ts'
import { isControlNode } from '../../../api/node-facts.ts'
import type { NodeAccount, NodeOutcome } from '../../../api/node-outcomes.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { coversScripts, wordsOfDigest } from '../command/command-digest.ts'
import { changeOf, type RunOptions, type RunRecord, wayOfRun } from '../record/record.ts'
import { isInSelection } from '../retire/retired-nodes.ts'
import { isSuspectOfRun } from '../turns/node-changes.ts'
import { lastTurnOf } from './last-turn.ts'
import {
  FORGOTTEN,
  hasHadChange,
  mayHaveForgotten,
  type Receipt,
  receiptFor,
  type Standing,
  standingOf,
} from './receipts.ts'

export interface NodeStanding {
  readonly name: string
  readonly isControlNode: boolean
  /** `Excused` lacks the change, but is younger than the period within which it is due. */
  readonly state: 'Done' | 'Overdue' | 'Excused'
  readonly outcome: NodeOutcome
  readonly succeededAt?: string
  readonly why?: string
  readonly receipt?: Omit<Receipt, 'command'>
}

interface Question {
  readonly change: string
  readonly selection: RunRecord['selection']
  /** Only a success after this time counts. */
  readonly since: number | undefined
  /** The account of the change's unfinished run, which is newer than the receipts. */
  readonly unfinished: readonly NodeAccount[]
  readonly now: number
}

function whyLacking(
  { receipt, succeededAt }: Standing,
  open: NodeAccount | undefined,
  isFull: boolean,
): Pick<NodeStanding, 'outcome' | 'why'> {
  if (open !== undefined) return omitUndefined({ outcome: open.outcome, why: open.why })
  if (receipt !== undefined && receipt.outcome !== 'Succeeded' && receipt.outcome !== 'Assumed')
    return omitUndefined({ outcome: receipt.outcome, why: receipt.cause })
  if (isFull) return { outcome: 'Pending', why: `it has had no turn that the history shows, or ${FORGOTTEN}` }
  return {
    outcome: 'Pending',
    why: succeededAt === undefined ? 'it has had no successful turn' : 'its last success is too old',
  }
}

/** A later run may have found a node suspect without giving it a turn. */
const suspicionOn = (node: Node, { receipt }: Standing): NodeAccount | undefined =>
  isSuspectOfRun(node) && receipt?.run === lastTurnOf(node)?.run
    ? { node: node.metadata.name, outcome: 'Suspect' }
    : undefined

const withoutSuccessIf = (suspicion: NodeAccount | undefined, standing: Standing): Standing =>
  suspicion ? { ...standing, succeededAt: undefined } : standing

function standingIn(node: Node, ofRun: NodeAccount | undefined, { change, since, now }: Question): NodeStanding {
  const { name, creationTimestamp } = node.metadata
  const standing = standingOf(node, change, since ?? 0, now)
  const suspicion = suspicionOn(node, standing)
  const { succeededAt, receipt: stored } = withoutSuccessIf(suspicion, standing)
  const receipt = stored && omitUndefined<Receipt>({ ...stored, command: undefined })
  const isWithdrawn = ofRun?.outcome === 'Outdated' || suspicion !== undefined
  const known = { name, isControlNode: isControlNode(node), succeededAt, receipt }
  if (standing.hasChange && !isWithdrawn)
    return omitUndefined({ ...known, state: 'Done', outcome: stored?.outcome ?? 'Succeeded', why: stored?.cause })
  const { outcome, why } = whyLacking(standing, ofRun ?? suspicion, mayHaveForgotten(node, change))
  if (since === undefined || momentOf(creationTimestamp, 0) <= since)
    return omitUndefined({ ...known, state: 'Overdue', outcome, why })
  const causes = [why ?? [], 'the node is younger than --older-than'].flat().join('; ')
  return omitUndefined({ ...known, state: 'Excused', outcome, why: causes })
}

/** Returns the selection without the default group, which is no selector of the user's and so excuses no node. */
export const ownSelectors = (
  { groups, ...selection }: RunRecord['selection'],
  { hasDefaultGroup }: Partial<RunOptions>,
): RunRecord['selection'] => ({ ...selection, groups: hasDefaultGroup || !groups ? ['control', 'workers'] : groups })

/** Returns the control nodes that lack the change, and that the run leaves out only because it takes workers by default. */
export function lackingControlNodes(record: RunRecord, nodes: readonly Node[], now: number): string[] {
  const { options, selection } = record
  const { hasDefaultGroup, olderThan, isAppliedOnce, scheduled, change } = options
  if (!hasDefaultGroup || wayOfRun(options) !== 'Maintain') return []
  // Only the user's check could say whether such a change is due again, so any success of it counts.
  const isUntimed = olderThan === undefined && !isAppliedOnce && (scheduled || change !== undefined)
  const hasIt = (node: Node): boolean =>
    isUntimed ? standingOf(node, changeOf(options), 0, now).hasChange : hasHadChange(record, node, now)
  return nodes
    .filter((node) => isInSelection({ ...selection, groups: ['control'] }, node) && !hasIt(node))
    .map(({ metadata }) => metadata.name)
}

export const describeControlNodes = (names: readonly string[]): string =>
  `${plural(names.length, 'control node lacks', 'control nodes lack')} the change without --group control: ${someOf(names)}`

/**
 * Returns the nodes that have had a change which is applied once, but with another script than the same command line has had
 * since. Other words make no node outdated, because control nodes or zones may need a line of their own.
 */
function withFormerScript(nodes: readonly Node[], change: string): NodeAccount[] {
  const turns = nodes.flatMap((node) => {
    const { digest = '', time = '', recurs } = receiptFor(node, change) ?? {}
    return !recurs && coversScripts(digest) ? { node: node.metadata.name, digest, time } : []
  })
  const latest = new Map(
    turns.toSorted((a, b) => a.time.localeCompare(b.time)).map(({ digest }) => [wordsOfDigest(digest), digest]),
  )
  return turns
    .filter(({ digest }) => latest.get(wordsOfDigest(digest)) !== digest)
    .map(({ node }) => ({ node, outcome: 'Outdated', why: 'it has had an earlier script' }))
}

/** `nodes` are all nodes of the cluster, because one that is not selected may have had a newer script. */
export function standingsOf(nodes: readonly Node[], question: Question): NodeStanding[] {
  const unfinished = question.unfinished.filter(({ isLeft, outcome }) => isLeft && outcome !== 'Pending')
  const left = new Map([...withFormerScript(nodes, question.change), ...unfinished].map((one) => [one.node, one]))
  return nodes
    .filter((node) => isInSelection(question.selection, node))
    .map((node) => standingIn(node, left.get(node.metadata.name), question))
}
