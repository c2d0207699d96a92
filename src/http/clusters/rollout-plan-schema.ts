/** Request and response schemas of rollout plans (camelCase). */
import { type Static, Type } from '@sinclair/typebox'
import { NODE_TYPES } from '../../api/v1alpha1/node-group.ts'
import { CLUSTER_STATES } from '../../api/v1alpha1/node-phases.ts'
import { FINDINGS, type FindingKind } from '../../core/drain/preview.ts'
import { VERDICTS, type Verdict } from '../../core/placement/model.ts'
import { GroupsBody, OverridesBody } from '../operations/override-fields.ts'
import { ScaleUpgradeFields } from '../operations/scale-upgrade-fields.ts'
import { NoteView } from '../server/note-schema.ts'
import { AllowLastWorker, MaxUnavailable, RestartBody, SelectorBody, SettingsByGroup } from './cluster-schema.ts'

const text = (description: string) => Type.String({ description })
const count = (description: string) => Type.Integer({ description, minimum: 0 })
const choice = <const V extends readonly string[]>(values: V, description: string) =>
  Type.Unsafe<V[number]>({ type: 'string', enum: [...values], description })

export const PlanBody = Type.Object(
  {
    type: Type.Optional(
      choice(['Rollout', 'Upgrade', 'Scale'] as const, 'The operation to preview. Default `Rollout`.'),
    ),
    ...ScaleUpgradeFields.properties,
    settings: Type.Optional(SettingsByGroup),
    maxUnavailable: Type.Optional(MaxUnavailable),
    allowLastWorker: Type.Optional(AllowLastWorker),
    selector: Type.Optional(SelectorBody),
    groups: Type.Optional(GroupsBody),
    overrides: Type.Optional(OverridesBody),
    restart: Type.Optional(RestartBody),
  },
  { description: 'An operation to preview. Nothing is stored and no node is changed.' },
)
export type PlanBody = Static<typeof PlanBody>

const FindingView = Type.Object(
  {
    kind: choice(Object.keys(FINDINGS) as FindingKind[], 'What was found.'),
    blocks: Type.Boolean({ description: 'The drain would fail on it.' }),
    pods: Type.Array(text('`namespace/name`.'), { description: 'The pods.' }),
    budgets: Type.Array(text('`namespace/name`.'), { description: 'The PodDisruptionBudgets.' }),
    message: text('A sentence.'),
  },
  { description: 'An obstacle to draining the node.' },
)

const PodView = Type.Object(
  {
    pod: text('`namespace/name`.'),
    verdict: choice(
      Object.keys(VERDICTS) as Verdict[],
      '`Waits`: it has a place only after the batch. `Unknown`: it depends on something that Kobe does not model.',
    ),
    to: Type.Optional(text('A node on which it fits. The scheduler may prefer another one.')),
    reason: Type.Optional(text('Why it does not fit, has to wait, or cannot be judged.')),
  },
  { description: 'One pod.' },
)

const PlannedNodeView = Type.Object(
  {
    name: text('Name of the node.'),
    reasons: Type.Array(text('One difference.'), { description: 'Why it is rolled.' }),
    leftover: Type.Optional(Type.Boolean({ description: 'An earlier operation left it stopped or marked.' })),
    findings: Type.Array(FindingView, { description: 'Obstacles to draining it.' }),
    pods: Type.Optional(
      Type.Array(PodView, {
        description:
          'Where its evicted pods would go. Absent if none is evicted, and after the first 500 nodes of a plan.',
      }),
    ),
  },
  { description: 'One node.' },
)

export const RolloutPlanView = Type.Object(
  {
    cluster: text('Name of the cluster.'),
    state: choice(CLUSTER_STATES, 'State of the cluster.'),
    refused: Type.Optional(
      Type.Object(
        { reason: text('Stable code.'), message: text('A sentence.') },
        { description: 'Why a rollout cannot start now; absent if it can.' },
      ),
    ),
    groups: Type.Array(
      Type.Object(
        {
          name: text('Name of the group.'),
          type: choice(NODE_TYPES, "Role of the group's nodes."),
          nodes: count('Its nodes.'),
          outOfDate: count('Outdated nodes.'),
          skipped: Type.Optional(text('Why the group is skipped although it is outdated.')),
        },
        { description: 'One group.' },
      ),
      { description: 'Every group.' },
    ),
    batches: Type.Array(
      Type.Object(
        {
          group: text('Group of the nodes.'),
          nodes: Type.Array(PlannedNodeView, { description: 'Nodes that are down together.' }),
          waitsFor: Type.Array(text('A sentence.'), {
            description: 'What the rollout would wait for before this batch.',
          }),
          estimateMs: count('Estimated duration of the batch, in milliseconds.'),
        },
        { description: 'One batch.' },
      ),
      { description: 'In rollout order.' },
    ),
    leftOut: Type.Array(
      Type.Object(
        { node: text('Name of the node.'), reason: text('Stable code.'), message: text('A sentence.') },
        { description: 'One node.' },
      ),
      { description: 'Outdated or stopped nodes that would be skipped.' },
    ),
    totalNodes: count('Nodes in all batches.'),
    estimateMs: count('Estimated total duration, in milliseconds.'),
    estimateBasis: text('The basis of the estimate.'),
    notes: Type.Array(NoteView, { description: 'Additional notes.' }),
  },
  { description: 'A read-only preview of a rollout.' },
)
export type RolloutPlanView = Static<typeof RolloutPlanView>
