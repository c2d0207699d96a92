/**
 * Defines the `status` of a ManagedCluster. `status.operation` is the current operation's lock on the cluster, and also
 * records its progress. Steps such as stopping a machine are stored there with compare-and-set before they are taken,
 * so that a restarted operator can resume.
 */

import type { Static } from '@sinclair/typebox'
import { choice, count, flag, keyedList, list, longCount, name, object, optional, text, timestamp } from '../field.ts'
import { AVAILABILITY_FIELDS } from './availability-status.ts'
import { BatchSchema, FAILURE, MAX_BATCH, MAX_EXPOSED_PODS, TURN_FIELDS } from './batch-status.ts'
import { ConditionsSchema } from './conditions.ts'
import { HealthCheckStatusSchema } from './health-check.ts'
import { DamageListSchema, INHERITED_FIELDS, JobWaitsSchema, OwedHooksSchema } from './inherited-status.ts'
import { NODE_TYPES, NodeSettingsSchema } from './node-group.ts'
import { CLUSTER_STATES, OPERATION_OUTCOMES, OPERATION_TYPES, ROTATIONS } from './node-phases.ts'
import { formerSettingsList } from './operation-result.ts'
import { PROOF_FIELDS, UNPROVEN_FIELDS } from './proof-status.ts'
import { ReplacementSchema, SurgeSchema } from './replacement-status.ts'
import { FreezesStatusSchema, PolicyStatusSchema } from './rotation-policy.ts'

const GroupSettingsSchema = object('Settings of one group as they were when the operation began.', {
  name: name('Name of the group.'),
  settings: NodeSettingsSchema,
})

const ScaleSchema = object('The plan of a Scale operation, fixed when the operation began.', {
  group: name('The worker group.'),
  from: count("The group's previous size."),
  to: count("The group's desired size."),
  nodes: list(
    'The nodes to remove, or the machines to create. Empty if the cloud chooses the new names.',
    name('Name.'),
    { maxItems: MAX_BATCH },
  ),
  settings: optional(NodeSettingsSchema),
  creatingSince: optional(timestamp('When the creation of machines began.')),
  joined: optional(list('New machines whose Node has become Ready.', name('Machine name.'), { maxItems: MAX_BATCH })),
  removingSince: optional(
    timestamp('When the removal of machines began. From then on, the operation cannot be cancelled.'),
  ),
  aborted: optional(
    object('Why Kobe gave up a scale-up. Kobe then removes the new machines that never joined.', {
      reason: name('Stable reason code.', { maxLength: 64 }),
      message: text('Human-readable message.', { maxLength: 512 }),
    }),
  ),
})

const LockSchema = object('The current operation, which locks the cluster against others.', {
  name: name('Name of the NodeOperation.'),
  uid: name('UID of the NodeOperation.'),
  type: choice(OPERATION_TYPES, 'Operation type.'),
  startedAt: timestamp('When the operation locked the cluster.'),
  from: choice(CLUSTER_STATES, "The cluster's previous state, restored if the operation never starts."),
  entered: optional(
    choice(CLUSTER_STATES, 'The cluster state that the operation set. Absent if it did not change the state.'),
  ),
  wanted: optional(
    keyedList(
      'The target settings of each node group, fixed when the operation began. Later spec changes wait for the next operation.',
      GroupSettingsSchema,
      ['name'],
      { maxItems: 64 },
    ),
  ),
  scale: optional(ScaleSchema),
  batch: optional(BatchSchema),
  freeze: optional(
    object('The failure after which Kobe froze (paused) the replacement of nodes.', {
      ...FAILURE,
      at: timestamp('When the failure happened.'),
      created: optional(
        flag(
          'Whether Kobe has seen the ConfigMap that freezes the operation. Deleting that ConfigMap resumes the operation.',
        ),
      ),
    }),
  ),
  resumes: optional(count('How often the operation resumed after a failure.')),
  retriedSkipped: optional(
    flag(
      'Before a node replacement ends, Kobe tries the nodes that it skipped once more. This field records that the second try has begun.',
    ),
  ),
  lastBatchAt: optional(timestamp('When the last batch ended. `bakeTime` counts from this time.')),
  holdSince: optional(timestamp('When the next batch started waiting for the cluster to be healthy.')),
  recoveryWaitSince: optional(
    timestamp('When the next batch started waiting for a health check with the role `Recovery`.'),
  ),
  batches: optional(count('Completed batches.')),
  repairs: optional(count('Number of batches that only replaced or removed dead nodes (see `repair.deadAfter`).')),
  done: optional(count('Nodes that this operation has updated.')),
  skipped: optional(
    keyedList(
      'Skipped nodes, with the reason.',
      object('One node.', {
        name: name('Name of the node.', { maxLength: 253 }),
        message: text('Why.', { maxLength: 256 }),
      }),
      ['name'],
      { maxItems: MAX_BATCH },
    ),
  ),
  failures: optional(
    keyedList(
      'In `kobe node maintain`, the workers whose failure `--max-failed` applies to.',
      object('One node.', {
        name: name('Name of the node.', { maxLength: 253 }),
        message: text('What has failed.', { maxLength: 512 }),
        verdict: choice(['SetAside', 'Blocked', 'OverLimit'] as const, 'Whether the run goes on without the node.'),
      }),
      ['name'],
      { maxItems: MAX_BATCH },
    ),
  ),
  afterNode: optional(
    keyedList(
      'Nodes of the current or last batch whose `AfterNode` hooks have yet to run.',
      object('One node.', { name: name('Name of the node.', { maxLength: 253 }), group: name('Name of its group.') }),
      ['name'],
      { maxItems: MAX_BATCH },
    ),
  ),
  lostCordons: optional(
    keyedList(
      'Nodes that somebody uncordoned during their restart or upgrade.',
      object('One node.', {
        name: name('Name of the node.', { maxLength: 253 }),
        pods: list('Up to five pods seen on the uncordoned node.', name('`namespace/name`.', { maxLength: 317 }), {
          maxItems: MAX_EXPOSED_PODS,
        }),
      }),
      ['name'],
      { maxItems: MAX_BATCH },
    ),
  ),
  ...AVAILABILITY_FIELDS,
  ...PROOF_FIELDS,
  ...TURN_FIELDS,
  restarted: optional(
    list('External etcd machines that Kobe has restarted. They have no Node to annotate.', name('Machine name.'), {
      maxItems: MAX_BATCH,
    }),
  ),
  gone: optional(
    list('Nodes that were deleted with their machine during their batch.', name('Node name.'), { maxItems: MAX_BATCH }),
  ),
  outcome: optional(
    object('How the operation ends. Kobe records this before it cleans up and unlocks the cluster.', {
      phase: choice(OPERATION_OUTCOMES, "The operation's final phase."),
      ...FAILURE,
      message: text('Human-readable message.', { maxLength: 4096 }),
    }),
  ),
})

const GroupStatusSchema = object('Observed state of one group.', {
  name: name('Name of the group.'),
  type: choice(NODE_TYPES, "Role of the group's nodes."),
  nodes: count('Nodes of the group.'),
  ready: count('Available nodes.'),
  outOfDate: count("Number of nodes that differ from the group's settings."),
  unavailable: count('Nodes that are unavailable for any reason.'),
})

const endedOperation = (description: string) =>
  object(description, {
    name: name('Name of the NodeOperation.'),
    uid: name('UID of the NodeOperation.'),
    phase: choice(OPERATION_OUTCOMES, 'How the operation ended.'),
    finishedAt: timestamp('When the operation unlocked the cluster.'),
  })

export const ManagedClusterStatusSchema = object('Observed state of the cluster.', {
  observedGeneration: optional(longCount('The `metadata.generation` this status was computed from.')),
  state: optional(choice(CLUSTER_STATES, 'Lifecycle state of the cluster.')),
  operation: optional(LockSchema),
  replacements: optional(
    keyedList('Machine replacements that are not complete yet.', ReplacementSchema, ['name'], {
      maxItems: 4 * MAX_BATCH,
    }),
  ),
  surges: optional(
    keyedList(
      'Auto Scaling groups or MachineDeployments whose machine replacements are not complete yet.',
      SurgeSchema,
      ['group'],
      { maxItems: 64 },
    ),
  ),
  imageChanges: optional(
    keyedList(
      'The last change of image in each group, so that Kobe can recognize a rollback.',
      object('One group.', {
        group: name('Name of the group.'),
        from: name('The image that was replaced.'),
        to: name('The image that replaced it.'),
      }),
      ['group'],
      { maxItems: 64 },
    ),
  ),
  formerSettings: formerSettingsList(
    'The last settings that worked, of each group with an unfinished change. Going back leads to them.',
  ),
  notRestarted: optional(
    keyedList(
      'Nodes whose machine got new settings, but that have not booted since.',
      object('One node.', {
        name: name('Name of the node.', { maxLength: 253 }),
        bootId: name('The boot ID of the node before the change.', { maxLength: 64 }),
      }),
      ['name'],
      { maxItems: MAX_BATCH },
    ),
  ),
  failedNodes: optional(
    list('Nodes on which an operation failed and that are not repaired yet.', name('Node name.', { maxLength: 253 }), {
      maxItems: MAX_BATCH,
    }),
  ),
  failedChanges: optional(
    list(
      'Those of `failedNodes` that were drained, and whose change failed. The next operation tries one of them first.',
      name('Node name.', { maxLength: 253 }),
      { maxItems: MAX_BATCH },
    ),
  ),
  daemonSets: optional(
    list(
      'DaemonSets whose pods must be Ready on a replacement node before Kobe considers that node usable.',
      name('`namespace/name`.', { maxLength: 317 }),
      { maxItems: MAX_BATCH },
    ),
  ),
  damage: optional(DamageListSchema),
  ...INHERITED_FIELDS,
  ...UNPROVEN_FIELDS,
  owedHooks: optional(OwedHooksSchema),
  jobWaits: optional(JobWaitsSchema),
  lastOperation: optional(endedOperation('The previous operation, not counting refused requests.')),
  lastRefused: optional(
    endedOperation(
      'The latest operation that changed nothing because its settings were refused or never stored. Set only if newer than `lastOperation`.',
    ),
  ),
  rotation: optional(
    choice(ROTATIONS, '`Rotate` while nodes are being changed; otherwise `Freeze`, which here only means idle.'),
  ),
  freezes: optional(FreezesStatusSchema),
  policy: optional(PolicyStatusSchema),
  groups: optional(keyedList('Observed state of the groups.', GroupStatusSchema, ['name'], { maxItems: 64 })),
  healthChecks: optional(
    keyedList(
      'Latest results of `spec.healthChecks`. Only the preview of an operation uses this list.',
      HealthCheckStatusSchema,
      ['name'],
      { maxItems: 32 },
    ),
  ),
  version: optional(name('Kubernetes version of the oldest kubelet.')),
  upgrade: optional(
    object('An upgrade that is running or unfinished.', {
      version: name('The target version of the upgrade.', { maxLength: 64 }),
      clusterStepDone: optional(
        flag(
          'Whether a stopped upgrade had already done its cluster-wide step, such as `kubeadm upgrade apply`. Such an upgrade is unfinished until every node runs the target version.',
        ),
      ),
    }),
  ),
  capacity: optional(
    object('Total capacity of the control and worker machines.', {
      cpu: count('CPU cores.'),
      memory: name('Memory as a Kubernetes quantity.'),
    }),
  ),
  lastError: optional(
    text('Why the last operation stopped and which nodes failed; absent after a success.', { maxLength: 8192 }),
  ),
  ungrouped: optional(list('The first few nodes and machines that match no group.', name('Name.'), { maxItems: 16 })),
  sameClusterAs: optional(
    list(
      'Other ManagedClusters that refer to the same Kubernetes cluster. Only one of them runs an operation at a time.',
      name('Name.'),
      { maxItems: 16 },
    ),
  ),
  conditions: optional(ConditionsSchema),
})

export type ManagedClusterStatus = Static<typeof ManagedClusterStatusSchema>
export type OperationLock = Static<typeof LockSchema>
export type GroupStatus = Static<typeof GroupStatusSchema>
export type Outcome = NonNullable<OperationLock['outcome']>
