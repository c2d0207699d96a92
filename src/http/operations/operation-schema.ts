/** Defines the request and response schemas of the operation routes, whose field names are in camelCase. */

import { type Static, Type } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { ForcedPodsSchema } from '../../api/v1alpha1/availability-status.ts'
import { NODE_STEPS, STRATEGIES } from '../../api/v1alpha1/node-operation.ts'
import { CLUSTER_STATES, OPERATION_PHASES, OPERATION_TYPES } from '../../api/v1alpha1/node-phases.ts'
import {
  formerSettingsList,
  GapsSchema,
  HoldSchema,
  NodeCauseSchema,
  ResultSchema,
} from '../../api/v1alpha1/operation-result.ts'
import { OrderBySchema } from '../../api/v1alpha1/rollout-fields.ts'
import {
  AllowLastWorker,
  MaxUnavailable,
  RestartBody,
  SelectorBody,
  SettingsByGroup,
} from '../clusters/cluster-schema.ts'
import { NoteView } from '../server/note-schema.ts'
import { array, count } from '../server/schema.ts'
import { GroupsBody, OverridesBody } from './override-fields.ts'
import { ScaleUpgradeFields } from './scale-upgrade-fields.ts'

export const CreateOperationBody = object(
  'A run over the nodes of a cluster. `settings`, `restart`, `selector` and `groups` are for a Rollout only; `maxUnavailable`, `allowLastWorker` and `orderBy` also for an Upgrade; `overrides` also for a Scale.',
  {
    cluster: text('Name of the cluster.'),
    type: choice(OPERATION_TYPES, 'The action.'),
    settings: optional(SettingsByGroup),
    maxUnavailable: optional(MaxUnavailable),
    allowLastWorker: optional(AllowLastWorker),
    orderBy: optional(OrderBySchema),
    selector: optional(SelectorBody),
    groups: optional(GroupsBody),
    overrides: optional(OverridesBody),
    restart: optional(RestartBody),
    ...ScaleUpgradeFields.properties,
    planDigest: optional(
      text('The `digest` from the preview route. If the plan has changed since that preview, nothing starts.'),
    ),
    idempotencyKey: optional(
      text(
        'Repeating a request with the same key and body returns the same operation. Also accepted as the `Idempotency-Key` header.',
      ),
    ),
  },
  { title: 'OperationRequest' },
)
export type CreateOperationBody = Static<typeof CreateOperationBody>

const OperationNodeView = object(
  'A node that is in progress, failed or skipped.',
  {
    name: text('Name of the node.'),
    group: text('Name of its group.'),
    step: choice(NODE_STEPS, 'Its current step.'),
    since: text('When it entered that step (RFC 3339).'),
    waitingFor: optional(text('What it waits for, or why it failed.')),
    summary: optional(text('The progress of its drain, without the pods and causes.')),
    podsLeft: optional(count('The pods that its drain has yet to move.')),
    cause: optional(NodeCauseSchema),
    estimateMs: optional(count('Estimated remaining time in milliseconds, if known.')),
  },
  { title: 'OperationNode' },
)

const ProgressView = object(
  'Node counts; absent until the operation acquires its cluster.',
  {
    total: count('Nodes that the operation covers.'),
    done: count('Nodes that the operation has updated.'),
    outOfDate: count('Nodes not started yet.'),
    inFlight: count('Nodes in progress.'),
    failed: count('Nodes that failed.'),
    skipped: count('Skipped nodes.'),
    batches: optional(count('Completed batches.')),
  },
  { title: 'OperationProgress' },
)

export const OperationView = object(
  "An operation on a cluster's nodes.",
  {
    name: text('Name of the operation.'),
    uid: text('UID of the NodeOperation.'),
    cluster: text('Name of the cluster.'),
    type: choice(OPERATION_TYPES, 'Operation type.'),
    strategy: optional(choice(STRATEGIES, "How settings are applied; absent means the provider's default.")),
    phase: choice(OPERATION_PHASES, 'Phase of the operation.'),
    ended: flag('Whether the operation has finished.'),
    refused: optional(flag('The request was turned down before it changed anything.')),
    state: optional(choice(CLUSTER_STATES, "The cluster's state during the operation.")),
    reason: optional(text('Stable reason code for its current state.')),
    message: optional(text('Human-readable status.')),
    remedy: optional(text('What to do about a failure or a freeze, as a sentence with commands in backticks.')),
    recovery: optional(
      object("How you can go on from it. It is set only for the cluster's last operation, and for a frozen rotation.", {
        resume: optional(flag('A rollout with the same request continues it, as `kobe node rollout --resume` does.')),
        goBack: formerSettingsList('The last settings that worked. A rollout or rotation to them takes it back.'),
        cutShort: optional(flag('It was cancelled before every node had its change.')),
      }),
    ),
    hold: optional(HoldSchema),
    gaps: optional(Type.Omit(GapsSchema, ['forecast'])),
    forcedPods: optional(ForcedPodsSchema),
    result: optional(ResultSchema),
    createdAt: optional(text('When it was requested (RFC 3339).')),
    startedAt: optional(text('When it acquired the cluster (RFC 3339).')),
    endedAt: optional(text('When it ended (RFC 3339).')),
    progress: optional(ProgressView),
    nodes: array('Nodes that are in progress, failed or skipped.', OperationNodeView),
    eta: optional(text('Estimated completion time (RFC 3339).')),
    etaMs: optional(count('Estimated remaining time, in milliseconds.')),
    secondsLeft: optional(count('While the operation is frozen, how long the remaining nodes will probably take.')),
    deadline: optional(
      text('While a cancelled operation finishes its nodes, when the last of them times out (RFC 3339).'),
    ),
    lastError: optional(text('Why it failed.')),
    maxUnavailable: optional(
      Type.Unsafe<number | string>({ description: 'Maximum unavailable workers per group, if the request set it.' }),
    ),
    maxSurge: optional(
      Type.Unsafe<number | string>({
        anyOf: [{ type: 'integer' }, { type: 'string' }],
        description: 'Maximum extra nodes per group, if the request of a rotation set it.',
      }),
    ),
    allowLastWorker: flag('Whether the only worker may be taken down.'),
    orderBy: optional(OrderBySchema),
    restart: optional(RestartBody),
    selector: optional(SelectorBody),
    groups: optional(GroupsBody),
    overrides: optional(OverridesBody),
    version: ScaleUpgradeFields.properties.version,
    group: ScaleUpgradeFields.properties.group,
    size: ScaleUpgradeFields.properties.size,
    storingSettings: optional(flag('The operation does not proceed until its settings are stored.')),
    cancelRequested: flag('Cancellation was requested; it stops after the nodes in progress.'),
    cancelReason: optional(text('Who cancelled it, or why its settings were not stored.')),
    requestedBy: optional(text("The requester's identity; absent if it was not created through this API.")),
  },
  { title: 'Operation' },
)
export type OperationView = Static<typeof OperationView>

export const OperationList = object(
  'Operations on clusters that you may see.',
  {
    operations: array('Newest first.', OperationView),
  },
  { title: 'OperationList' },
)
export type OperationList = Static<typeof OperationList>

export const OperationExplanation = object(
  "Explanation of an operation's state.",
  {
    operation: OperationView,
    notes: array('What it is doing or waiting for, and why.', NoteView),
  },
  { title: 'OperationExplanation' },
)
export type OperationExplanation = Static<typeof OperationExplanation>
