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
      'Why Kobe suspects that the change broke nodes. `Node`: the nodes take no pods or fail their own check. `ServiceCheck`: a `Service` health check fails. Absent if the reason is that moved pods fail.',
    ),
  ),
  nodes: list('The nodes that the change seems to have broken.', nodeName, LIMIT),
  controllers: uids('The controllers of the pods that Kobe moves off the suspect nodes.'),
  cause: text('What failed, and how.', { maxLength: 512 }),
  pods: optional(count('For `ServiceCheck`: how many moved pods the suspect nodes had.')),
  movedAt: optional(
    timestamp(
      'For `ServiceCheck`: when Kobe finished moving pods off the suspect nodes, to see whether the check then passes.',
    ),
  ),
  waitUntil: optional(
    timestamp(
      'Deadline for the failing pods to recover before Kobe moves them. Set if they may depend on pods that were waiting for a drained node.',
    ),
  ),
  movingSince: optional(timestamp('When Kobe began to move the failing pods to other nodes.')),
  culprit: optional(
    choice(
      ['Nodes', 'Workloads', 'Drain'],
      'What probably made the pods fail. `Nodes`: the changed nodes, because the pods work on other nodes. `Workloads`: the pods themselves, because they fail there too. `Drain`: the drain, because they recovered without being moved.',
    ),
  ),
  culpritSince: optional(timestamp('When `culprit` got its current value.')),
  concluded: optional(flag('Whether `culprit` is final.')),
})

/** The maximum number of taints that are recorded for one node. */
export const MAX_TAINTS = 64

const WatchedNodeSchema = object('One node.', {
  name: nodeName,
  claimedAt: timestamp('When its batch began.'),
  taints: optional(
    list(
      'The taints and conditions that kept pods off the node before the change.',
      name('`key:effect`.', { maxLength: 334 }),
      { maxItems: MAX_TAINTS },
    ),
  ),
  verified: optional(flag('Whether the node has taken pods and passed its checks since the change.')),
})

/** The fields of a ManagedCluster's `status.operation` that track whether pods work on the nodes that were changed. */
export const PROOF_FIELDS = {
  changed: optional(list('The latest nodes that this operation has changed without replacing them.', nodeName, LIMIT)),
  soakingPod: optional(
    name('UID of the moved pod that must stay Ready on a changed node, to show that the change works.', {
      maxLength: 64,
    }),
  ),
  soakUntil: optional(
    timestamp(
      'The time until which `soakingPod` must stay Ready before other pods are moved. For Replace, it applies to the pods of the first batch.',
    ),
  ),
  proven: optional(flag('Whether a moved pod has stayed Ready on a changed node for `pace.soakTime`.')),
  watched: optional(
    keyedList(
      'Nodes that the current and the last batch changed without replacing them, which Kobe watches for problems. Earlier nodes stay listed until `proven` is true.',
      WatchedNodeSchema,
      ['name'],
      { maxItems: MAX_EVICTED },
    ),
  ),
  serviceSoak: optional(
    object('The soak: a period throughout which the `Service` health checks must pass.', {
      stage: choice(
        ['Trial', 'Drain'],
        'Which period of passing `Service` checks this is. `Trial`: the one after the first pod has moved. `Drain`: the one after the other pods of that node have moved.',
      ),
      since: timestamp('When the period in which the `Service` checks must pass began. A failure restarts it.'),
      passed: optional(flag('Whether the `Service` checks have passed for the whole period.')),
    }),
  ),
  serviceFailures: optional(
    object('Failures of `Service` health checks during `serviceSoak`.', {
      count: count('Number of failures.'),
      lastAt: timestamp('When the last failure happened.'),
      cause: text('Cause of the last failure.', { maxLength: 512 }),
    }),
  ),
  serviceProven: optional(flag('Whether the `Service` checks have passed both stages of `serviceSoak`.')),
  failingSince: optional(timestamp('When moved pods began to fail on changed nodes.')),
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
    list(
      'Nodes with new settings or a new version on which no moved pod has stayed Ready yet, so the change is not known to work.',
      nodeName,
      LIMIT,
    ),
  ),
}

export type Suspicion = Static<typeof SuspicionSchema>
export type WatchedNode = Static<typeof WatchedNodeSchema>
