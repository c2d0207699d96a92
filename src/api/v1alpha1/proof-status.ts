/**
 * Defines the status fields in which a node operation tracks whether changed nodes still run pods correctly, and which
 * nodes its change may have broken.
 */

import type { Static } from '@sinclair/typebox'
import { choice, count, flag, keyedList, list, name, object, optional, text, timestamp } from '../field.ts'
import { LIMIT, MAX_EVICTED, nodeName, uids } from './availability-status.ts'
import { offerSchema } from './node-offer.ts'

const SuspicionSchema = object('Set when Kobe suspects that its update broke nodes. The operation will fail.', {
  raisedBy: optional(
    choice(
      ['Node', 'ServiceCheck'],
      'Why Kobe suspects that its update broke nodes. `Node`: the nodes accept no pods, lack a resource, do not run a DaemonSet or fail a node check. `ServiceCheck`: a `Service` health check fails. Absent: pods fail on the updated nodes.',
    ),
  ),
  nodes: list('The nodes that the change seems to have broken.', nodeName, LIMIT),
  controllers: uids('The controllers of the pods that Kobe moves off the suspect nodes.'),
  failures: optional(
    list(
      'Which controllers have had failing pods on each suspect node.',
      object('One node.', { name: nodeName, controllers: uids('The controllers of its failing pods.') }),
      LIMIT,
    ),
  ),
  cleared: optional(
    list(
      'The nodes that are no longer suspect, because their failing pods fail on unchanged nodes too.',
      nodeName,
      LIMIT,
    ),
  ),
  cause: text('What failed, and how.', { maxLength: 512 }),
  pods: optional(count('How many pods had moved to the suspect nodes when a `Service` health check failed.')),
  movedAt: optional(
    timestamp(
      'When Kobe finished moving pods off the suspect nodes, to see whether the failing health check then passes.',
    ),
  ),
  waitUntil: optional(
    timestamp('Until this time, Kobe lets the failing pods try to recover before it moves them to other nodes.'),
  ),
  crashedAfterSeconds: optional(
    count('How long the failing pods ran before their last crash. If their times differ, this is the longest.'),
  ),
  movingSince: optional(timestamp('When Kobe began to move the failing pods to other nodes.')),
  lacksUnchangedNode: optional(
    flag('Whether no unchanged node can take the failing pods, so that Kobe tests only one of the changed nodes.'),
  ),
  culprit: optional(
    choice(
      ['Nodes', 'Workloads', 'Drain', 'Unclear'],
      'What probably made the pods fail. `Nodes`: the changed nodes, because the pods work on other nodes. `Workloads`: the pods themselves, because they fail there too. `Drain`: the drain, because they recovered without being moved. `Unclear`: either the nodes or the pods, because they fail on several changed nodes and no unchanged one can take them.',
    ),
  ),
  culpritSince: optional(timestamp('When `culprit` got its current value.')),
  concluded: optional(flag('Whether `culprit` is final.')),
})

/** The most pods that are borrowed for one proof. If the scheduler keeps placing them elsewhere, more would only disrupt. */
export const MAX_LOANS = 3

/** The maximum number of taints that are recorded for one node. */
export const MAX_TAINTS = 64

const WatchedNodeSchema = object('One node.', {
  name: nodeName,
  claimedAt: timestamp('When Kobe began to work on the node.'),
  taints: optional(
    list(
      'The taints and conditions that kept pods off the node before the change.',
      name('`key:effect`.', { maxLength: 334 }),
      { maxItems: MAX_TAINTS },
    ),
  ),
  offer: optional(offerSchema('What the node offered before the change.')),
  failedControllers: optional(
    uids('The controllers whose pods failed on the node after an earlier change. They are tried first.'),
  ),
  verified: optional(flag('Whether the node has accepted pods and passed its checks since its update.')),
})

/** The fields of a ManagedCluster's `status.operation` that track whether pods work on the nodes that were changed. */
export const PROOF_FIELDS = {
  changed: optional(
    list('The nodes that this operation most recently restarted, upgraded or launched.', nodeName, LIMIT),
  ),
  soakingPod: optional(
    name('UID of the pod with which Kobe tests that an updated node can run pods.', {
      maxLength: 64,
    }),
  ),
  soakUntil: optional(
    timestamp('The first pods that moved to an updated node must stay Ready until this time, before Kobe moves more.'),
  ),
  proven: optional(
    flag(
      "Whether the update is known to work: an evicted pod's replacement has stayed Ready on an updated node for `pace.soakTime`.",
    ),
  ),
  lenders: optional(
    list('The nodes that Kobe has asked for a pod to test the change with, outside of their own turn.', nodeName, {
      maxItems: MAX_LOANS,
    }),
  ),
  trialSince: optional(
    timestamp(
      'When the first soak of the workloads that Kobe is testing began. The test is given up after `nodeTimeout`.',
    ),
  ),
  soakCovers: optional(
    timestamp('Creation time of the newest pod that was Ready on an updated node when the soak began.'),
  ),
  triedUntil: optional(
    timestamp('A workload has passed its test if it has a pod on an updated node that was created by this time.'),
  ),
  isUnchecked: optional(
    flag(
      'Whether pods passed their test while the `Service` health checks were suspended, so that it must be repeated.',
    ),
  ),
  watched: optional(
    keyedList(
      'Recently restarted, upgraded or launched nodes, which Kobe watches for signs that the change broke them.',
      WatchedNodeSchema,
      ['name'],
      { maxItems: MAX_EVICTED },
    ),
  ),
  serviceSoak: optional(
    object('A test period after pods move to an updated node. `Service` health checks must pass throughout.', {
      stage: choice(
        ['Trial', 'Drain'],
        'Kobe tests an updated node twice: after moving a single pod to it (`Trial`), and after the rest of that drain (`Drain`).',
      ),
      since: timestamp('When the test period began. A failed `Service` health check restarts the period.'),
      passed: optional(flag('Whether the `Service` checks have passed for the whole period.')),
    }),
  ),
  serviceFailures: optional(
    object('Failures of `Service` health checks while Kobe tests an updated node.', {
      count: count('Number of failures.'),
      lastAt: timestamp('When the last failure happened.'),
      cause: text('Cause of the last failure.', { maxLength: 512 }),
    }),
  ),
  serviceProven: optional(
    flag('Whether the `Service` health checks kept passing after pods moved to an updated node.'),
  ),
  failingSince: optional(timestamp('When moved pods began to fail on changed nodes.')),
  failingDaemons: optional(
    keyedList(
      'The changed or new nodes on which the pod of a DaemonSet fails.',
      object('One node.', { name: nodeName, since: timestamp('When the pod began to fail.') }),
      ['name'],
      LIMIT,
    ),
  ),
  suspicion: optional(SuspicionSchema),
}

/** The fields of a ManagedCluster's `status` that tell the next operation which changed nodes have not yet been shown to work. */
export const UNPROVEN_FIELDS = {
  unverifiedNodes: optional(
    keyedList(
      'Nodes that an earlier operation updated, and that have yet to accept pods or pass their checks.',
      WatchedNodeSchema,
      ['name'],
      LIMIT,
    ),
  ),
  unprovenNodes: optional(
    list(
      'Nodes that an earlier operation updated, and on which the next one has to try moved pods. That operation did not finish, or moved no pod there.',
      nodeName,
      LIMIT,
    ),
  ),
}

export type Suspicion = Static<typeof SuspicionSchema>
export type WatchedNode = Static<typeof WatchedNodeSchema>
