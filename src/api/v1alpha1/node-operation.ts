/**
 * Defines the NodeOperation kind, which requests one operation on the nodes of a ManagedCluster. Its status records the
 * progress and the result.
 */

import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  defaulted,
  flag,
  keyedList,
  list,
  longCount,
  name,
  object,
  optional,
  type Rule,
  text,
  timestamp,
  withRules,
} from '../field.ts'
import { type InputWithStatus, kindSchema, type ObjectWithStatus } from '../kind.ts'
import { ForcedPodsSchema } from './availability-status.ts'
import { MAX_BATCH } from './batch-status.ts'
import { ConditionsSchema } from './conditions.ts'
import { amount, NodeSelectorSchema } from './node-group.ts'
import { CLUSTER_STATES, OPERATION_PHASES, OPERATION_TYPES } from './node-phases.ts'
import { GapsSchema, HoldSchema, NodeCauseSchema, ResultSchema } from './operation-result.ts'
import { OverridesSchema } from './overrides.ts'
import { REPLACE_FIELDS } from './replace-fields.ts'
import { OrderBySchema, RestartSchema } from './rollout-fields.ts'

export const STRATEGIES = ['Restart', 'Replace'] as const

const onlyFor = (field: string, types: readonly string[]): Rule => ({
  rule: `!has(self.${field}) || ${types.map((type) => `self.type == '${type}'`).join(' || ')}`,
  message: `${field} is only for an operation of type ${types.join(' or ')}`,
  reason: 'FieldValueForbidden',
  fieldPath: `.${field}`,
})

/** Returns a CEL rule that forbids changing, adding or removing a field of the spec. */
const fixed = (field: string): Rule => ({
  rule: `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || self.${field} == oldSelf.${field})`,
  message: `${field} is immutable: cancel this operation and create another`,
  reason: 'FieldValueForbidden',
  fieldPath: `.${field}`,
})

const onlyForReplace = (field: string): Rule => ({
  rule: `!has(self.${field}) || self.type == 'Rollout' && has(self.strategy) && self.strategy == 'Replace'`,
  message: `${field} is only for a Rollout with strategy Replace`,
  reason: 'FieldValueForbidden',
  fieldPath: `.${field}`,
})

const FIXED = [
  ...Object.keys(REPLACE_FIELDS),
  'type',
  'clusterRef',
  'strategy',
  'maxUnavailable',
  'allowLastWorker',
  'orderBy',
  'selector',
  'groups',
  'overrides',
  'restart',
  'version',
  'size',
  'nodes',
  'group',
  'allowApiDowntime',
  'allowRemovedApis',
  'allowNewTarget',
] as const

const NodeOperationSpecSchema = withRules(
  object(
    'The requested operation. Only `cancel`, `stopWaiting`, `supersededBy` and `settingsStored` can be set later.',
    {
      type: choice(OPERATION_TYPES, 'Operation type.'),
      clusterRef: object('The ManagedCluster, in the same namespace.', {
        name: name('Name of the ManagedCluster.', { maxLength: 253 }),
      }),
      strategy: optional(
        choice(
          STRATEGIES,
          'How settings are applied: by restarting nodes or by replacing them. Default: restart, if the provider supports it.',
        ),
      ),
      maxUnavailable: optional(
        amount('Overrides how many workers per group may be unavailable at once: a number or a percentage.'),
      ),
      allowLastWorker: defaulted(flag("Allow taking down the cluster's only worker, which causes downtime."), false),
      orderBy: optional(OrderBySchema),
      selector: optional(NodeSelectorSchema),
      groups: optional(
        list(
          'Limits a Rollout to the nodes of these groups.',
          name('A group name or a node type.', { maxLength: 63 }),
          {
            minItems: 1,
            maxItems: 64,
          },
        ),
      ),
      overrides: optional(OverridesSchema),
      restart: optional(RestartSchema),
      ...REPLACE_FIELDS,
      supersededBy: optional(
        name(
          'The operation that takes over. The old operation finishes its nodes in progress and ends as Superseded.',
          {
            maxLength: 253,
          },
        ),
      ),
      settingsStored: defaulted(
        flag(
          'If false, the operation locks the cluster but changes no node yet. The requester stores the new settings in the ManagedCluster, and then sets this field to true.',
        ),
        true,
      ),
      cancel: defaulted(flag('Stops the operation once the nodes in progress are finished.'), false),
      stopWaiting: optional(
        flag(
          'Together with `cancel`, ends the wait for a node that does not come back or join. That node stays out of service.',
        ),
      ),
      version: optional(
        name(
          'The Kubernetes version to upgrade to. With strategy Replace, nodes on an older version are replaced too.',
          {
            maxLength: 64,
          },
        ),
      ),
      allowApiDowntime: optional(
        flag('Allows upgrading a control plane that has too few nodes to keep the API available during the upgrade.'),
      ),
      allowRemovedApis: optional(flag("Skips an Upgrade's check for APIs that the target version no longer serves.")),
      allowNewTarget: optional(flag('Lets `version` replace the target version of an unfinished upgrade.')),
      group: optional(name('The worker group to scale. Required with `size` if there are several.', { maxLength: 63 })),
      size: optional(count('For a Scale: the desired number of workers in the group.', { minimum: 1 })),
      nodes: optional(
        list('For a Scale: names of the workers to remove.', name('One name.', { maxLength: 253 }), {
          minItems: 1,
          maxItems: 512,
        }),
      ),
    },
  ),
  [
    ...FIXED.map(fixed),
    {
      rule: 'self.cancel || !oldSelf.cancel',
      message: 'cancel cannot be taken back: create another operation',
      reason: 'FieldValueForbidden',
      fieldPath: '.cancel',
    },
    {
      rule: 'self.settingsStored || !oldSelf.settingsStored',
      message: 'settingsStored cannot be taken back: the work may have begun',
      reason: 'FieldValueForbidden',
      fieldPath: '.settingsStored',
    },
    {
      rule: "self.type != 'Upgrade' || has(self.version)",
      message: 'an Upgrade needs the version to upgrade to',
      reason: 'FieldValueRequired',
      fieldPath: '.version',
    },
    {
      rule: "self.type != 'Scale' || has(self.size) != has(self.nodes)",
      message: 'a Scale needs either the size to reach or the names of the nodes to remove',
      reason: 'FieldValueRequired',
      fieldPath: '.size',
    },
    {
      rule: "self.settingsStored || self.type == 'Rollout'",
      message: 'settingsStored: false is only for an operation of type Rollout',
      reason: 'FieldValueForbidden',
      fieldPath: '.settingsStored',
    },
    onlyFor('maxUnavailable', ['Rollout', 'Upgrade']),
    onlyFor('strategy', ['Rollout', 'Upgrade']),
    onlyFor('supersededBy', ['Rollout', 'Upgrade']),
    onlyFor('selector', ['Rollout']),
    onlyFor('groups', ['Rollout']),
    onlyFor('overrides', ['Rollout', 'Upgrade', 'Scale']),
    onlyFor('restart', ['Rollout']),
    {
      ...onlyFor('version', ['Upgrade']),
      rule: `self.type == 'Upgrade' || ${onlyForReplace('version').rule}`,
      message: 'version is only for an operation of type Upgrade, or with strategy Replace',
    },
    ...Object.keys(REPLACE_FIELDS).map(onlyForReplace),
    onlyFor('allowApiDowntime', ['Upgrade']),
    onlyFor('allowRemovedApis', ['Upgrade']),
    onlyFor('allowNewTarget', ['Upgrade']),
    onlyFor('group', ['Scale']),
    onlyFor('size', ['Scale']),
    onlyFor('nodes', ['Scale']),
  ],
)

/** The steps that a node can be in while it is in a batch. Which of them it goes through depends on the operation. */
export const NODE_STEPS = [
  'Claimed',
  'Provisioning',
  'Marking',
  'Cordoning',
  'Draining',
  'Stopping',
  'Changing',
  'Starting',
  'Restarting',
  'Upgrading',
  'LeavingEtcd',
  'Terminating',
  'Verifying',
  'Uncordoning',
  'Restoring',
  'Failed',
  'Skipped',
] as const
export type NodeStep = (typeof NODE_STEPS)[number]

const OperationNodeSchema = object('A node that is in progress, failed or skipped.', {
  name: name('Node name, or the machine name if it has no Node.', { maxLength: 253 }),
  group: name('Name of its group.'),
  step: choice(NODE_STEPS, 'The current step of the node.'),
  since: timestamp('When the node entered its current step.'),
  message: optional(text('What the node waits for, or why it failed.', { maxLength: 512 })),
  summary: optional(text('During a drain, this is `message` without pod names or causes.', { maxLength: 512 })),
  podsLeft: optional(count('Number of pods that the drain has yet to move.')),
  cause: optional(NodeCauseSchema),
})

const CountsSchema = object('Node counts by progress.', {
  total: count('Nodes that the operation covers.'),
  done: count('Nodes that the operation has updated.'),
  outOfDate: count('Nodes not started yet.'),
  inFlight: count('Nodes in progress.'),
  failed: count('Nodes that failed.'),
  skipped: count('Skipped nodes.'),
  batches: optional(count('Completed batches.')),
})

const NodeOperationStatusSchema = object('Progress of the operation.', {
  observedGeneration: optional(longCount('The `metadata.generation` this status was computed from.')),
  phase: optional(choice(OPERATION_PHASES, 'Phase of the operation, for display.')),
  state: optional(choice(CLUSTER_STATES, "The cluster's state during the operation.")),
  startedAt: optional(timestamp('When the operation locked the cluster.')),
  finishedAt: optional(timestamp('When the operation ended.')),
  counts: optional(CountsSchema),
  nodes: optional(
    keyedList(
      'Nodes that are in progress, failed or skipped. The others are only counted.',
      OperationNodeSchema,
      ['name'],
      {
        maxItems: MAX_BATCH,
      },
    ),
  ),
  eta: optional(timestamp('Estimated completion time.')),
  secondsLeft: optional(count('While the operation is frozen, how long the remaining nodes will probably take.')),
  deadline: optional(timestamp('While a cancelled operation finishes its nodes, when the last of them times out.')),
  message: optional(text('Human-readable status.', { maxLength: 4096 })),
  hold: optional(HoldSchema),
  gaps: optional(GapsSchema),
  forcedPods: optional(ForcedPodsSchema),
  result: optional(ResultSchema),
  conditions: optional(ConditionsSchema),
})

export const NodeOperationSchema = kindSchema(
  'One operation on the nodes of a ManagedCluster.',
  NodeOperationSpecSchema,
  NodeOperationStatusSchema,
)

export type NodeOperationSpec = Static<typeof NodeOperationSpecSchema>
export type NodeOperationStatus = Static<typeof NodeOperationStatusSchema>
export type OperationNode = Static<typeof OperationNodeSchema>
export type OperationCounts = Static<typeof CountsSchema>
export interface NodeOperation
  extends ObjectWithStatus<typeof NodeOperationSpecSchema, typeof NodeOperationStatusSchema> {}

export type NodeOperationInput = InputWithStatus<typeof NodeOperationSpecSchema, typeof NodeOperationStatusSchema>
