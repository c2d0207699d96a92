/** Defines `status.operation.batch` of a ManagedCluster, which records the nodes that are being changed together. */

import type { Static } from '@sinclair/typebox'
import { choice, count, flag, keyedList, list, name, object, optional, text, timestamp } from '../field.ts'
import { BATCH_FIELDS, StartedFirstSchema } from './availability-status.ts'
import { NodeSettingsSchema } from './node-group.ts'
import { OBSTACLE } from './operation-result.ts'

/** The maximum number of nodes in a batch. The limit keeps the status small. */
export const MAX_BATCH = 250

/** The maximum number of pods that are listed for a node that somebody uncordoned during its restart or upgrade. */
export const MAX_EXPOSED_PODS = 5

/** The maximum number of DaemonSet pods that Kobe stops on one node. */
export const MAX_STOPPED_DAEMONS = 64

export const FAILURE = {
  reason: name('Stable reason code.', { maxLength: 64 }),
  message: text('Human-readable message.', { maxLength: 512 }),
  obstacle: OBSTACLE,
}

const BatchNodeSchema = object('One node of the batch.', {
  name: name('Node name, or the machine name if it has no Node.', { maxLength: 253 }),
  startedAt: optional(timestamp("When the node's turn began, if it is not the oldest node of its batch.")),
  soakSeconds: optional(
    count("The time that soaks added to the node's deadline before the latest node joined its batch."),
  ),
  bootId: optional(
    name("The node's boot ID when the batch began. A different ID proves a restart.", { maxLength: 64 }),
  ),
  machineId: optional(name('ID of the machine, so that Kobe can find it after its Node is deleted.')),
  before: optional(NodeSettingsSchema),
  suppliedAt: optional(timestamp("In a window with surge, when the node's replacement went into service.")),
  stopRequestedAt: optional(timestamp('When Kobe decided to stop or restart the machine.')),
  terminateRequestedAt: optional(timestamp('When Kobe decided to remove the machine.')),
  stoppingDaemons: optional(
    object('The DaemonSet pods that Kobe evicts before the machine is ended, so that they can stop in order.', {
      pods: list('The pods.', name('UID of a pod.', { maxLength: 64 }), { maxItems: MAX_STOPPED_DAEMONS }),
      since: timestamp('When Kobe began to stop them.'),
    }),
  ),
  withdrawn: optional(flag("Whether Kobe has put off this node's change and returns the node to service for now.")),
  lends: optional(flag('Whether the node only gives up one pod to test the changed nodes, and is not changed itself.')),
  surplus: optional(
    flag('Whether this is a replacement node that Kobe removes again, because it failed or is not needed.'),
  ),
  stopped: optional(flag('Whether the machine was seen stopped, so that Kobe does not stop it again.')),
  upgrade: optional(
    choice(
      ['Cluster', 'Node'] as const,
      "The upgrade step that is due on this node: the cluster-wide step, or the node's own.",
    ),
  ),
  restoreCause: optional(text('The provider error returned when the new settings failed.', { maxLength: 512 })),
  restoring: optional(
    flag('Whether the machine failed to start with the new settings. Kobe then restores the old ones, once.'),
  ),
  failed: optional(object('Why the node failed.', FAILURE)),
  skipped: optional(text('Why the node is skipped for the rest of this operation.', { maxLength: 512 })),
})

export const BatchSchema = object('The nodes that are being changed together.', {
  startedAt: timestamp('When the oldest node in progress began. Its `nodeTimeout` counts from this time.'),
  group: name('The node group of the batch. If there are several, the first.'),
  window: optional(
    object(
      'Set if further nodes may join as others finish. Otherwise the next nodes wait until all of these are done.',
      {
        rank: text('The tier and the value of `orderBy` that a node must have to join.', { maxLength: 128 }),
        joined: count('How many nodes have joined.'),
      },
    ),
  ),
  surge: optional(flag('Whether the replacement nodes must be Ready before Kobe cordons the old nodes.')),
  paused: optional(
    flag('Whether the drains are paused until the cluster is healthy. The drain timeout then restarts.'),
  ),
  drainStartedAt: optional(
    timestamp('When the drain timeout started again after a pause, or once the replacements had joined.'),
  ),
  awaitsSuccessors: optional(
    flag('Whether the drains are waiting for replacement pods to be Ready, which suspends the drain timeout.'),
  ),
  successorsReadyAt: optional(
    timestamp('When the wait for replacement pods ended and the drain timeout started again.'),
  ),
  awaitsNodeSince: optional(
    timestamp('With `allowNoRoom`, since when the drains have kept pods in the hope that an autoscaler adds a node.'),
  ),
  ...BATCH_FIELDS,
  startedFirst: optional(StartedFirstSchema),
  outdated: optional(
    count(
      "How many of the group's nodes outside this batch still need replacing. Kobe records this to notice new machines that come up with the old settings.",
    ),
  ),
  nodes: keyedList('The nodes.', BatchNodeSchema, ['name'], { maxItems: MAX_BATCH }),
})

/** The fields of `status.operation` that record finished turns. */
export const TURN_FIELDS = {
  finished: optional(
    keyedList(
      'The nodes that have left a window last. They must stay alive, and keep their place until their pods are Ready.',
      object('One node.', {
        name: name('Name of the node.', { maxLength: 253 }),
        startedAt: timestamp('When its turn began.'),
        drainedAt: timestamp('When its drain ended.'),
        finishedAt: timestamp('When its turn ended.'),
      }),
      ['name'],
      { maxItems: MAX_BATCH },
    ),
  ),
  withdrawn: optional(
    list('The nodes that Kobe has returned to service for a later turn.', name('Node name.'), { maxItems: MAX_BATCH }),
  ),
  turns: optional(
    object('The finished turns, from which the end is estimated. A batch that is no window counts as one.', {
      count: count('How many there were.'),
      seconds: count('How long they took in total.'),
    }),
  ),
}

export type Batch = Static<typeof BatchSchema>
export type BatchNode = Static<typeof BatchNodeSchema>
