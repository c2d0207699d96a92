/** Defines `status.operation.batch` of a ManagedCluster, which records the nodes that are being changed together. */

import type { Static } from '@sinclair/typebox'
import { choice, count, flag, keyedList, name, object, optional, text, timestamp } from '../field.ts'
import { BATCH_FIELDS, StartedFirstSchema } from './availability-status.ts'
import { NodeSettingsSchema } from './node-group.ts'

/** The maximum number of nodes in a batch. The limit keeps the status small. */
export const MAX_BATCH = 250

/** The maximum number of pods that are listed for a node that somebody uncordoned during its restart or upgrade. */
export const MAX_EXPOSED_PODS = 5

export const FAILURE = {
  reason: name('Stable reason code.', { maxLength: 64 }),
  message: text('Human-readable message.', { maxLength: 512 }),
}

const BatchNodeSchema = object('One node of the batch.', {
  name: name('Node name, or the machine name if it has no Node.', { maxLength: 253 }),
  bootId: optional(
    name("The node's boot ID when the batch began. A different ID proves a restart.", { maxLength: 64 }),
  ),
  machineId: optional(name('ID of its machine, by which it is recognized if its Node is deleted.')),
  before: optional(NodeSettingsSchema),
  stopRequestedAt: optional(timestamp('When Kobe decided to stop or restart the machine.')),
  terminateRequestedAt: optional(timestamp('When Kobe decided to remove the machine.')),
  withdrawn: optional(flag('Whether the node returns to service unchanged. A later batch may pick it again.')),
  surplus: optional(
    flag(
      'For Replace: whether this is a new node that failed or is not needed. Removing it does not count as progress.',
    ),
  ),
  stopped: optional(flag('Whether the machine was seen stopped, so that Kobe does not stop it again.')),
  upgrade: optional(
    choice(['Cluster', 'Node'] as const, 'Upgrades only: the step that may have been requested from the provider.'),
  ),
  restoreCause: optional(text('The provider error returned when the new settings failed.', { maxLength: 512 })),
  restoring: optional(
    flag('Whether the machine failed to start with the new settings. Kobe then restores the old ones, once.'),
  ),
  failed: optional(object('Why the node failed.', FAILURE)),
  skipped: optional(text('Why the node is skipped for the rest of this operation.', { maxLength: 512 })),
})

export const BatchSchema = object('The nodes that are being changed together.', {
  startedAt: timestamp('When the batch began. Its deadline is `nodeTimeout` later.'),
  group: name("The group of the batch's nodes, or the first of several groups."),
  surge: optional(flag('For Replace: whether the new nodes must be Ready before these nodes are cordoned.')),
  paused: optional(
    flag('Whether the drains are waiting for the cluster to be healthy. Their timeout starts again afterwards.'),
  ),
  drainStartedAt: optional(
    timestamp(
      'For Replace: when the drain timeout started, which is when the new nodes became Ready or a pause ended.',
    ),
  ),
  awaitsSuccessors: optional(
    flag('Whether the drains are waiting for replacement pods to be Ready, which suspends the drain timeout.'),
  ),
  successorsReadyAt: optional(
    timestamp('When the wait for replacement pods ended and the drain timeout started again.'),
  ),
  ...BATCH_FIELDS,
  startedFirst: optional(StartedFirstSchema),
  outdated: optional(
    count(
      "For Replace: number of the group's outdated nodes outside the batch. If it grows, a new machine is outdated too, and Kobe reports `SettingsNotTaken`.",
    ),
  ),
  nodes: keyedList('The nodes.', BatchNodeSchema, ['name'], { maxItems: MAX_BATCH }),
})

export type Batch = Static<typeof BatchSchema>
export type BatchNode = Static<typeof BatchNodeSchema>
