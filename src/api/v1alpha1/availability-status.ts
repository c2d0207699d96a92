/** What an operation stores about the workloads that it disturbs, and what it leaves for the next operation. */
import type { Static } from '@sinclair/typebox'
import { count, keyedList, list, longCount, name, object, optional, timestamp } from '../field.ts'

/** Maximum length of `status.operation.evicted` and `status.operation.workloads`. */
export const MAX_EVICTED = 4_000

/** Maximum length of the other lists. */
export const MAX_RECORDED = 500

const LIMIT = { maxItems: MAX_RECORDED }
const uid = name('Its UID.', { maxLength: 64 })
const title = name('Its kind, namespace and name.', { maxLength: 400 })
const nodeName = name('Name of the node.', { maxLength: 253 })
const uids = (description: string) => list(description, uid, LIMIT)

const DaemonNodeSchema = object('One node.', {
  name: nodeName,
  unready: optional(uids('DaemonSets that had no Ready pod on it.')),
  lastStart: optional(timestamp("The latest start of a container of its DaemonSets, by the node's clock.")),
})

const GapSchema = object('One workload.', {
  uid,
  name: title,
  since: optional(timestamp('When its current gap began. Absent while it has a Ready pod.')),
  seconds: count('Total length of its earlier gaps.'),
})

/** Fields of `status.operation`. */
export const AVAILABILITY_FIELDS = {
  evicted: optional(
    keyedList(
      'Controllers of the pods that this operation evicted most recently. Each is stored before the eviction.',
      object('One controller.', {
        uid,
        pending: optional(count('How many of its pods had no node before the first eviction.')),
        unready: optional(count('How many of its pods had a node but were not Ready before the first eviction.')),
      }),
      ['uid'],
      { maxItems: MAX_EVICTED },
    ),
  ),
  workloads: optional(
    keyedList(
      'Workloads whose pods this operation evicted most recently. Each is stored before the eviction.',
      object('One workload.', { uid, ready: count('How many Ready pods it must have again.') }),
      ['uid'],
      { maxItems: MAX_EVICTED },
    ),
  ),
  daemons: optional(
    object('What must be Ready again on the nodes that were restarted or upgraded most recently.', {
      sets: uids('DaemonSets that had a Ready pod on one of them.'),
      nodes: keyedList('The nodes, as they were when their batch began.', DaemonNodeSchema, ['name'], LIMIT),
    }),
  ),
  gaps: optional(keyedList('Workloads that were without a Ready pod.', GapSchema, ['uid'], LIMIT)),
  interrupted: optional(
    keyedList(
      'Running pods of Jobs, and pods without a controller, on the drained nodes.',
      object('One pod, under the name of its Job if it has one.', { uid, name: title }),
      ['uid'],
      LIMIT,
    ),
  ),
  soakUntil: optional(timestamp('Until when the pods of the first batch must stay Ready.')),
}

const StartFirstSchema = object('One Deployment.', {
  uid,
  generation: longCount('Its generation before the restart.'),
  replicaSet: name('UID of the ReplicaSet that the restart replaces.', { maxLength: 64 }),
  restartedAt: name('Value of the annotation that restarts it.', { maxLength: 64 }),
})

export const StartedFirstSchema = keyedList(
  'Deployments that are restarted instead of evicted. Each is stored before its restart.',
  StartFirstSchema,
  ['uid'],
  { maxItems: MAX_EVICTED },
)

const DamageSchema = object('One workload or DaemonSet.', {
  uid,
  name: title,
  revision: name('Its revision at that time.', { maxLength: 317 }),
  since: timestamp('When the operation that left it short began.'),
  ready: optional(count('A workload: how many Ready pods it had before.')),
  nodes: optional(list('A DaemonSet: the nodes on which its pod was Ready before.', nodeName, LIMIT)),
})

export const DamageListSchema = keyedList(
  'What operations left with too few Ready pods. No automatic operation starts while one of them is still short.',
  DamageSchema,
  ['uid'],
  LIMIT,
)

export const JobWaitsSchema = keyedList(
  'Nodes whose long jobs an automatic operation was waiting for when it ended.',
  object('One node.', {
    name: nodeName,
    bootId: optional(name('Its boot ID at that time.', { maxLength: 64 })),
    since: timestamp('When it first waited. The deadline of its jobs runs from here.'),
  }),
  ['name'],
  LIMIT,
)

export type DaemonNode = Static<typeof DaemonNodeSchema>
export type Damage = Static<typeof DamageSchema>
export type Gap = Static<typeof GapSchema>
export type StartFirst = Static<typeof StartFirstSchema>
