/** Request and response schemas of the operation routes (camelCase). */
import { type Static, Type } from '@sinclair/typebox'
import { NODE_STEPS, STRATEGIES } from '../../api/v1alpha1/node-operation.ts'
import { CLUSTER_STATES, OPERATION_PHASES, OPERATION_TYPES } from '../../api/v1alpha1/node-phases.ts'
import {
  AllowLastWorker,
  MaxUnavailable,
  RestartBody,
  SelectorBody,
  SettingsByGroup,
} from '../clusters/cluster-schema.ts'
import { NoteView } from '../server/note-schema.ts'
import { GroupsBody, OverridesBody } from './override-fields.ts'
import { ScaleUpgradeFields } from './scale-upgrade-fields.ts'

const text = (description: string) => Type.String({ description })
const count = (description: string) => Type.Integer({ description, minimum: 0 })
const choice = <const V extends readonly string[]>(values: V, description: string) =>
  Type.Unsafe<V[number]>({ type: 'string', enum: [...values], description })

export const CreateOperationBody = Type.Object(
  {
    cluster: text('Name of the cluster.'),
    type: choice(OPERATION_TYPES, 'The action.'),
    settings: Type.Optional(SettingsByGroup),
    maxUnavailable: Type.Optional(MaxUnavailable),
    allowLastWorker: Type.Optional(AllowLastWorker),
    selector: Type.Optional(SelectorBody),
    groups: Type.Optional(GroupsBody),
    overrides: Type.Optional(OverridesBody),
    restart: Type.Optional(RestartBody),
    ...ScaleUpgradeFields.properties,
    idempotencyKey: Type.Optional(
      text(
        'Repeating a request with the same key and body returns the same operation. Also accepted as the `Idempotency-Key` header.',
      ),
    ),
  },
  {
    description:
      'A run over the nodes of a cluster. `settings`, `restart`, `selector` and `groups` are for a Rollout only; `maxUnavailable` and `allowLastWorker` also for an Upgrade; `overrides` also for a Scale.',
  },
)
export type CreateOperationBody = Static<typeof CreateOperationBody>

const OperationNodeView = Type.Object(
  {
    name: text('Name of the node.'),
    group: text('Name of its group.'),
    step: choice(NODE_STEPS, 'Its current step.'),
    since: text('When it entered that step (RFC 3339).'),
    waitingFor: Type.Optional(text('What it waits for, or why it failed.')),
    estimateMs: Type.Optional(count('Estimated remaining time in milliseconds, if known.')),
  },
  { description: 'A node that is in progress, failed or skipped.' },
)

const ProgressView = Type.Object(
  {
    total: count('Nodes that the operation covers.'),
    done: count('Nodes that the operation has updated.'),
    outOfDate: count('Nodes not started yet.'),
    inFlight: count('Nodes in progress.'),
    failed: count('Nodes that failed.'),
    skipped: count('Skipped nodes.'),
    batches: Type.Optional(count('Completed batches.')),
  },
  { description: 'Node counts; absent until the operation acquires its cluster.' },
)

export const OperationView = Type.Object(
  {
    name: text('Name of the operation.'),
    uid: text('UID of the NodeOperation.'),
    cluster: text('Name of the cluster.'),
    type: choice(OPERATION_TYPES, 'Operation type.'),
    strategy: Type.Optional(choice(STRATEGIES, "How settings are applied; absent means the provider's default.")),
    phase: choice(OPERATION_PHASES, 'Phase of the operation.'),
    ended: Type.Boolean({ description: 'Whether the operation has finished.' }),
    state: Type.Optional(choice(CLUSTER_STATES, "The cluster's state during the operation.")),
    reason: Type.Optional(text('Stable reason code for its current state.')),
    message: Type.Optional(text('Human-readable status.')),
    createdAt: Type.Optional(text('When it was requested (RFC 3339).')),
    startedAt: Type.Optional(text('When it acquired the cluster (RFC 3339).')),
    endedAt: Type.Optional(text('When it ended (RFC 3339).')),
    progress: Type.Optional(ProgressView),
    nodes: Type.Array(OperationNodeView, { description: 'Nodes that are in progress, failed or skipped.' }),
    eta: Type.Optional(text('Estimated completion time (RFC 3339).')),
    etaMs: Type.Optional(count('Estimated remaining time, in milliseconds.')),
    lastError: Type.Optional(text('Why it failed.')),
    maxUnavailable: Type.Optional(
      Type.Unsafe<number | string>({ description: 'Maximum unavailable workers per group, if the request set it.' }),
    ),
    allowLastWorker: Type.Boolean({ description: 'Whether the only worker may be taken down.' }),
    restart: Type.Optional(RestartBody),
    selector: Type.Optional(SelectorBody),
    groups: Type.Optional(GroupsBody),
    overrides: Type.Optional(OverridesBody),
    version: ScaleUpgradeFields.properties.version,
    group: ScaleUpgradeFields.properties.group,
    size: ScaleUpgradeFields.properties.size,
    storingSettings: Type.Optional(
      Type.Boolean({ description: 'The operation does not proceed until its settings are stored.' }),
    ),
    cancelRequested: Type.Boolean({ description: 'Cancellation was requested; it stops after the nodes in progress.' }),
    cancelReason: Type.Optional(text('Who cancelled it, or why its settings were not stored.')),
    requestedBy: Type.Optional(text("The requester's identity; absent if it was not created through this API.")),
  },
  { description: "An operation on a cluster's nodes." },
)
export type OperationView = Static<typeof OperationView>

export const OperationList = Type.Object(
  { operations: Type.Array(OperationView, { description: 'Newest first.' }) },
  { description: 'Operations on clusters that you may see.' },
)
export type OperationList = Static<typeof OperationList>

export const OperationExplanation = Type.Object(
  {
    operation: OperationView,
    notes: Type.Array(NoteView, { description: 'What it is doing or waiting for, and why.' }),
  },
  { description: "Explanation of an operation's state." },
)
export type OperationExplanation = Static<typeof OperationExplanation>
