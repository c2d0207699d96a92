/** Recognizes the workers that somebody else, such as an autoscaler, adds during an operation. */

import { findCondition } from '../../../api/builtin/common.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Note } from '../../plan.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { isInLedger } from '../state/ledger.ts'
import { launchedAtOf } from '../state/out-of-date.ts'
import { isServing, momentOf, type RunFacts } from '../state/run-facts.ts'
import { aboutNode, note } from '../state/step.ts'

/** How long a new worker may take to become Ready, before it counts as a node that is down. */
const JOINING_MS = 120_000

/**
 * A kubelet sets the Ready condition to False when it registers. A change to False within this time after the Node's
 * creation is taken to be that first one.
 */
const REGISTRATION_MS = 60_000

interface Registration {
  readonly conditions?: NodeFacts['conditions'] | undefined
  readonly createdAt?: string | undefined
}

/**
 * Returns true if the node appears to have registered and not yet become Ready. A node whose kubelet has stopped
 * reporting counts as down instead.
 */
export function isStartingUp({ conditions, createdAt }: Registration): boolean {
  const ready = findCondition(conditions, 'Ready')
  if (ready === undefined) return true
  return ready.status === 'False' && momentOf(ready.lastTransitionTime, 0) - momentOf(createdAt, 0) <= REGISTRATION_MS
}

/** Returns true if the worker's Node has registered since the operation began. */
export const hasJoined = ({ lock }: RunFacts, { type, node }: ClusterNode): boolean =>
  type === 'worker' && (node?.createdAt ?? '') > lock.startedAt

/**
 * Returns true for a new worker that is not in service yet, and has not had two minutes for that. Replacements have
 * their own deadline. CloudStack's callers expect its rule, by which every machine must be running.
 */
export function isJoining(facts: RunFacts, member: ClusterNode): boolean {
  const { observed, lock, spec, now } = facts
  if (member.type !== 'worker' || isServing(member) || spec.provider.type === 'cloudstack') return false
  // A new node that has been up and has failed is a sign of a bad change, and must pause the drains.
  if (member.node?.ready === false && !isStartingUp(member.node)) return false
  const since = member.node ? momentOf(member.node.createdAt, 0) : (launchedAtOf(member) ?? 0)
  const isOurs = isInLedger(observed, member) || (lock.scale !== undefined && lock.scale.to > lock.scale.from)
  return since > momentOf(lock.startedAt, now) && now < since + JOINING_MS && !isOurs && !facts.entries.has(member.name)
}

export const joiningNotes = (facts: RunFacts): Note[] =>
  facts.observed.members
    .filter((member) => isJoining(facts, member))
    .map(({ name }) => note(NodeReason.NodeJoining, `${name} is joining`, 'Info', aboutNode(name)))
