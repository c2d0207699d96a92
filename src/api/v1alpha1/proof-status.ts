/**
 * Defines the status fields in which a node operation tracks whether changed nodes still run pods correctly, and which
 * nodes its change may have broken.
 */
import type { Static } from '@sinclair/typebox'
import { choice, count, flag, keyedList, list, name, object, optional, text, timestamp } from '../field.ts'
import { LIMIT, MAX_EVICTED, nodeName, uids } from './availability-status.ts'

const SuspicionSchema = object('Set once the change seems to have broken nodes. The operation will fail.', {
  raisedBy: optional(
    choice(
      ['Node', 'ServiceCheck'],
      '`Node` if the nodes take no pods or fail their own check, `ServiceCheck` if such a check fails. Absent if moved pods fail.',
    ),
  ),
  nodes: list('The suspect nodes.', nodeName, LIMIT),
  controllers: uids('The controllers of the pods that Kobe moves off those nodes.'),
  cause: text('What failed, and how.', { maxLength: 512 }),
  pods: optional(count('`ServiceCheck`: how many moved pods those nodes had.')),
  movedAt: optional(timestamp('`ServiceCheck`: when Kobe had moved all the pods that it could.')),
  waitUntil: optional(
    timestamp(
      'Until when those pods may recover in place, because pods that they may need were waiting for a drained node.',
    ),
  ),
  movingSince: optional(timestamp('When Kobe began to move those pods to other nodes.')),
  culprit: optional(
    choice(
      ['Nodes', 'Workloads', 'Drain'],
      '`Nodes` if their successors run, `Workloads` if those fail too, `Drain` if the pods recovered in place.',
    ),
  ),
  culpritSince: optional(timestamp('Since when the successors have pointed to that culprit.')),
  concluded: optional(flag('The culprit is final.')),
})

/** The maximum number of taints that are recorded for one node. */
export const MAX_TAINTS = 64

const WatchedNodeSchema = object('One node.', {
  name: nodeName,
  claimedAt: timestamp('When its batch began.'),
  taints: optional(
    list(
      'The taints and conditions that kept pods away from it before the change.',
      name('`key:effect`.', { maxLength: 334 }),
      { maxItems: MAX_TAINTS },
    ),
  ),
  verified: optional(flag('It has taken pods, and passed its checks, since the change.')),
})

/** The fields of a ManagedCluster's `status.operation` that track whether pods work on the nodes that were changed. */
export const PROOF_FIELDS = {
  changed: optional(list('The latest nodes that this operation has changed in place.', nodeName, LIMIT)),
  soakingPod: optional(name('UID of the moved pod that is Ready on a changed node.', { maxLength: 64 })),
  soakUntil: optional(timestamp("Until when `soakingPod`, or the pods of a rotation's first batch, must stay Ready.")),
  proven: optional(flag('A moved pod has stayed Ready on a changed node for the soak time.')),
  watched: optional(
    keyedList(
      'The nodes of the current and the last batch that change in place. Until the proof, it also has earlier ones.',
      WatchedNodeSchema,
      ['name'],
      { maxItems: MAX_EVICTED },
    ),
  ),
  serviceSoak: optional(
    object('The time for which the service checks must pass.', {
      stage: choice(['Trial', 'Drain'], 'Whether it follows the trial pod, or the rest of that drain.'),
      since: timestamp('When it began, or began again after a failure.'),
      passed: optional(flag('It is over.')),
    }),
  ),
  serviceFailures: optional(
    object('The failures of service checks during those soaks.', {
      count: count('How many there were.'),
      lastAt: timestamp('When the last one happened.'),
      cause: text('The last one.', { maxLength: 512 }),
    }),
  ),
  serviceProven: optional(flag('The service checks have passed both soaks.')),
  failingSince: optional(timestamp('Since when moved pods have been failing on changed nodes.')),
  suspicion: optional(SuspicionSchema),
}

/** The fields of a ManagedCluster's `status` that tell the next operation which changed nodes have not yet been shown to work. */
export const UNPROVEN_FIELDS = {
  unverifiedNodes: optional(
    keyedList(
      'Nodes that have not taken pods, or passed their checks, since an earlier operation changed them.',
      WatchedNodeSchema,
      ['name'],
      LIMIT,
    ),
  ),
  unprovenNodes: optional(
    list('Nodes that got new settings or a new version, which no moved pod has proven.', nodeName, LIMIT),
  ),
}

export type Suspicion = Static<typeof SuspicionSchema>
export type WatchedNode = Static<typeof WatchedNodeSchema>
