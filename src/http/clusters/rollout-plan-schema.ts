/** Defines the request and response schemas of rollout plans, whose field names are in camelCase. */

import type { Static } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { NODE_TYPES } from '../../api/v1alpha1/node-group.ts'
import { CLUSTER_STATES } from '../../api/v1alpha1/node-phases.ts'
import { OrderBySchema } from '../../api/v1alpha1/rollout-fields.ts'
import { FINDINGS, type FindingKind } from '../../core/drain/preview.ts'
import { VERDICTS, type Verdict } from '../../core/placement/model.ts'
import { GroupsBody, OverridesBody } from '../operations/override-fields.ts'
import { ScaleUpgradeFields } from '../operations/scale-upgrade-fields.ts'
import { NoteView } from '../server/note-schema.ts'
import { array, count } from '../server/schema.ts'
import { AllowLastWorker, MaxUnavailable, RestartBody, SelectorBody, SettingsByGroup } from './cluster-schema.ts'

export const PlanBody = object('An operation to preview. Nothing is stored and no node is changed.', {
  type: optional(choice(['Rollout', 'Upgrade', 'Scale'] as const, 'The operation to preview. Default `Rollout`.')),
  ...ScaleUpgradeFields.properties,
  settings: optional(SettingsByGroup),
  maxUnavailable: optional(MaxUnavailable),
  allowLastWorker: optional(AllowLastWorker),
  orderBy: optional(OrderBySchema),
  selector: optional(SelectorBody),
  groups: optional(GroupsBody),
  overrides: optional(OverridesBody),
  restart: optional(RestartBody),
})
export type PlanBody = Static<typeof PlanBody>

const FindingView = object('An obstacle to draining the node.', {
  kind: choice(Object.keys(FINDINGS) as FindingKind[], 'What was found.'),
  blocks: flag('The drain would fail on it.'),
  pods: array('The pods.', text('`namespace/name`.')),
  budgets: array('The PodDisruptionBudgets.', text('`namespace/name`.')),
  message: text('A sentence.'),
})

const PodView = object('One pod.', {
  pod: text('`namespace/name`.'),
  verdict: choice(
    Object.keys(VERDICTS) as Verdict[],
    '`Waits`: it has a place only after the batch. `Unknown`: it depends on something that Kobe does not model.',
  ),
  to: optional(text('A node on which it fits. The scheduler may prefer another one.')),
  reason: optional(text('Why it does not fit, has to wait, or cannot be judged.')),
})

const PlannedNodeView = object('One node.', {
  name: text('Name of the node.'),
  reasons: array('Why it is rolled.', text('One difference.')),
  leftover: optional(flag('An earlier operation left it stopped or marked.')),
  findings: array('Obstacles to draining it.', FindingView),
  pods: optional(
    array(
      'Where its evicted pods would go. Absent if none is evicted. After the first 500 nodes of a plan, pods that fit are left out.',
      PodView,
    ),
  ),
})

export const RolloutPlanView = object(
  'A read-only preview of a rollout.',
  {
    cluster: text('Name of the cluster.'),
    digest: optional(
      text(
        'Stands for the nodes, their changes, the stored groups, the foreseen outages and a forced drain. Pass it as `planDigest` to start only this plan.',
      ),
    ),
    state: choice(CLUSTER_STATES, 'State of the cluster.'),
    refused: optional(
      object('Why a rollout cannot start now; absent if it can.', {
        reason: text('Stable code.'),
        message: text('A sentence.'),
      }),
    ),
    canStart: optional(
      flag('Whether the request would be accepted. While the cluster cannot be read, an accepted rollout waits.'),
    ),
    effect: optional(text('What the rollout would do although it changes no node.')),
    groups: array(
      'Every group.',
      object('One group.', {
        name: text('Name of the group.'),
        type: choice(NODE_TYPES, "Role of the group's nodes."),
        nodes: count('Its nodes.'),
        outOfDate: count('Outdated nodes.'),
        skipped: optional(text('Why the group is skipped although it is outdated.')),
      }),
    ),
    batches: array(
      'In rollout order.',
      object('One batch.', {
        group: text('Group of the nodes.'),
        nodes: array('Nodes that are down together.', PlannedNodeView),
        waitsFor: array('What the rollout would wait for before this batch.', text('A sentence.')),
        estimateMs: count('Estimated duration of the batch, in milliseconds.'),
      }),
    ),
    gaps: optional(
      array(
        'Every workload or Service that is expected to have a gap. The notes name only the first ones.',
        object('One gap.', {
          workload: text('`Kind namespace/name`.'),
          loses: choice(['EveryPod', 'Majority'] as const, 'What it will be without.'),
          cause: text('Why.'),
          fix: text('The change that would avoid it.'),
        }),
      ),
    ),
    leftOut: array(
      'Outdated or stopped nodes that would be skipped.',
      object('One node.', {
        node: text('Name of the node.'),
        group: optional(text('Name of its group.')),
        reason: text('Stable code.'),
        message: text('A sentence.'),
      }),
    ),
    forcesDrainAfter: optional(
      text('Set if drains are forced: after this duration, pods are deleted regardless of disruption budgets.'),
    ),
    totalNodes: count('Nodes in all batches.'),
    estimateMs: count('Estimated total duration, in milliseconds.'),
    estimateBasis: text('The basis of the estimate.'),
    settingsChanges: optional(
      array('How the request changes the stored settings, even if no node has to change.', text('One change.')),
    ),
    estimateUnknown: optional(flag('True if the duration is unknown. Each `estimateMs` is then only a timeout.')),
    notes: array('Additional notes.', NoteView),
  },
  { title: 'RolloutPlan' },
)
export type RolloutPlanView = Static<typeof RolloutPlanView>
