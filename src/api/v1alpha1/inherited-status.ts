/** Defines the fields of a ManagedCluster's `status` that one node operation leaves for the next. */
import type { Static } from '@sinclair/typebox'
import { count, keyedList, list, name, object, optional, timestamp } from '../field.ts'
import { IDENTITY, LIMIT, nodeName, OpenBudgetsSchema, revision, title, uid } from './availability-status.ts'
import { NeededLabelsSchema } from './replacement-status.ts'

/** The fields of a ManagedCluster's `status` that one operation leaves for the next to start from. */
export const INHERITED_FIELDS = {
  neededLabels: optional(NeededLabelsSchema),
  openBudgets: optional(OpenBudgetsSchema),
}

const DamageSchema = object('One workload or DaemonSet.', {
  uid,
  name: title,
  revision: revision('The revision of the workload when it lost Ready pods.'),
  since: timestamp('Start of the operation that left the workload with too few Ready pods.'),
  ready: optional(count('For a workload: how many Ready pods it had before the operation.')),
  nodes: optional(list('For a DaemonSet: the nodes on which its pod was Ready before the operation.', nodeName, LIMIT)),
  failingOn: optional(list('For a workload: the changed nodes on which its pods were not Ready.', nodeName, LIMIT)),
  ...IDENTITY,
})

export const DamageListSchema = keyedList(
  'Workloads that operations left with too few Ready pods. No further node goes down until they recover.',
  DamageSchema,
  ['uid'],
  LIMIT,
)

export const OwedHooksSchema = keyedList(
  'Nodes whose `AfterNode` hooks have failed. The next operation reruns these hooks before it takes a node down.',
  object('One node.', {
    name: nodeName,
    hooks: list('The hooks that have not succeeded.', name('Name of a hook.', { maxLength: 30 }), { maxItems: 16 }),
    operation: name('UID of the operation in which the hooks last failed.', { maxLength: 64 }),
    since: timestamp('Start of the operation in which the hooks last failed.'),
  }),
  ['name'],
  LIMIT,
)

export const JobWaitsSchema = keyedList(
  'Nodes whose long-running jobs Kobe was still waiting for when an automatic operation ended.',
  object('One node.', {
    name: nodeName,
    bootId: optional(name('The boot ID of the node when the operation ended.', { maxLength: 64 })),
    since: timestamp('When Kobe first waited for the node. `drain.waitCompleted.timeout` counts from this time.'),
  }),
  ['name'],
  LIMIT,
)

export type Damage = Static<typeof DamageSchema>
export type OwedHooks = Static<typeof OwedHooksSchema>[number]
