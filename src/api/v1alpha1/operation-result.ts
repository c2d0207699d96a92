/** Defines the status fields that say why a NodeOperation makes no progress, and how it has affected the cluster's workloads. */
import type { Static } from '@sinclair/typebox'
import { choice, count, flag, list, name, object, optional, text, timestamp } from '../field.ts'
import { MAX_RECORDED } from './availability-status.ts'

/** The maximum length of each list in a NodeOperation's `status.result`. */
export const MAX_LISTED = 50

const title = name('Its kind, namespace and name.', { maxLength: 400 })
const nodeName = name('Name of the node.', { maxLength: 253 })

export const OBSTACLE = optional(
  name(
    'If a drain has failed: a stable code for its main cause, such as `BudgetExhausted`, `VolumeAttached` or `NodeDown`.',
    {
      maxLength: 64,
    },
  ),
)

const FormerSettingsSchema = object('The settings of one group. Those that need no change are absent.', {
  group: name('Name of the group.', { maxLength: 63 }),
  image: optional(text('The image. It is set only for an operation that replaces machines.', { maxLength: 255 })),
  offering: optional(text('The machine size.', { maxLength: 255 })),
  rootDiskSizeGB: optional(count('The size of the smallest root disk. Disks that have grown keep their size.')),
  affinityGroups: optional(
    list('The affinity groups.', text('Name of a group.', { maxLength: 255 }), { maxItems: 64 }),
  ),
})
export type FormerSettings = Static<typeof FormerSettingsSchema>

export const formerSettingsList = (description: string) =>
  optional(list(description, FormerSettingsSchema, { maxItems: MAX_LISTED }))

export const HoldSchema = object('Set while the operation takes no further node down.', {
  kind: choice(
    ['Waiting', 'WaitingForJobs', 'Paused', 'Frozen'],
    '`Waiting` and `WaitingForJobs` delay the next batch. `Paused` suspends the running batch. `Frozen` stops the operation until somebody unfreezes the cluster.',
  ),
  cause: text('What the operation waits for.', { maxLength: 4096 }),
  obstacle: OBSTACLE,
  since: timestamp('When this kind of wait began.'),
  formerSettings: formerSettingsList('If a failure has frozen a rotation: the settings to which you can return.'),
})

export const ResultSchema = object('Set when the operation ends. Each list has at most 50 entries.', {
  summary: text('The outcome in brief. `status.message` may add details.', { maxLength: 4096 }),
  cause: optional(text('Why the operation did not succeed.', { maxLength: 4096 })),
  obstacle: OBSTACLE,
  headline: optional(
    text(
      'Names the workloads that are down and the nodes that are probably broken, and counts the nodes left out. Absent if there are none.',
      {
        maxLength: 4096,
      },
    ),
  ),
  judgedBy: optional(
    list(
      'The health checks that a successful operation had to pass. If the list is empty, Kobe checked only that nodes and pods were Ready.',
      name('Name of a health check.', { maxLength: 63 }),
      { maxItems: MAX_LISTED },
    ),
  ),
  suspects: optional(list('Nodes that the change has probably broken.', nodeName, { maxItems: MAX_LISTED })),
  isChangeInDoubt: optional(
    flag(
      'Whether a workload that failed on the suspect nodes has not worked on any changed node, so that all of them may have the fault.',
    ),
  ),
  formerSettings: formerSettingsList('After a failed or cancelled rollout: the settings to which you can return.'),
  leftOut: optional(
    list(
      'Nodes that the operation left out.',
      object('One node.', { name: nodeName, reason: name('Stable code.'), message: text('Why.', { maxLength: 512 }) }),
      { maxItems: MAX_LISTED },
    ),
  ),
  deleted: optional(
    list('Planned nodes that somebody else deleted during the operation.', nodeName, { maxItems: MAX_LISTED }),
  ),
  preempted: optional(
    list('Workloads whose pods the scheduler preempted to make room for the replacements of evicted pods.', title, {
      maxItems: MAX_LISTED,
    }),
  ),
  endedJobs: optional(
    list('Running Jobs and other pods whose work was cut short by a drain.', title, { maxItems: MAX_LISTED }),
  ),
})

const GapSchema = object('One outage of a workload or Service.', {
  uid: name('UID of the workload or Service.', { maxLength: 64 }),
  name: title,
  loses: choice(
    ['EveryPod', 'Majority', 'LoadBalancer'],
    'What the workload or Service lacked. `EveryPod`: a Ready pod. `Majority`: a majority of Ready members. `LoadBalancer`: a Ready pod on a node in the load balancers, which `externalTrafficPolicy: Local` needs.',
  ),
  majority: optional(count('For `Majority`: how many Ready members form a majority.')),
  workload: optional(name('For a Service: the workload of its last pod.', { maxLength: 400 })),
  since: timestamp('When the outage began.'),
  seconds: optional(count('How long the outage lasted. Absent until the outage or the operation ends.')),
  ongoing: optional(flag('Whether the outage still lasts. The operator keeps checking after the operation has ended.')),
  nodes: list('The first ten nodes that were in progress when the outage began.', nodeName, { maxItems: 10 }),
  foreseen: optional(
    flag("Whether the operation's initial plan predicted the outage. Absent if that plan is not known."),
  ),
})

export const GapsSchema = object(
  'Outages during the operation, whatever their cause: a workload or Service had no Ready pod, or a database lost its majority.',
  {
    items: optional(
      list('The 50 longest outages (gaps). While the operation runs, ongoing ones are listed too.', GapSchema, {
        maxItems: MAX_RECORDED,
      }),
    ),
    stopped: optional(
      list(
        'Workloads of other operators, and their Services, whose pods somebody else deleted and that got no new ones. They have probably been scaled to zero, which is no outage.',
        GapSchema,
        { maxItems: MAX_LISTED },
      ),
    ),
    omitted: optional(count('How many further outages are not listed in `items`.')),
    unwatched: optional(
      list(
        'Periods in which Kobe may have missed an outage, because it was not running or could not reach the cluster.',
        object('One period.', {
          since: timestamp('The earliest time at which Kobe may have stopped watching.'),
          until: timestamp('When Kobe began to watch again.'),
        }),
        { maxItems: MAX_LISTED },
      ),
    ),
    watchedUntil: timestamp('The time up to which this record is complete.'),
    forecast: optional(
      list('Workloads and Services for which the plan predicts an outage. Set while the operation runs.', title, {
        maxItems: MAX_RECORDED,
      }),
    ),
  },
)

export type GapRecord = Static<typeof GapsSchema>
export type RecordedGap = Static<typeof GapSchema>
export type OperationHold = Static<typeof HoldSchema>
export type OperationResult = Static<typeof ResultSchema>

export const MAX_CAUSE_OBJECTS = 3

export const NodeCauseSchema = object("The main obstacle to the node's drain, or why the node failed.", {
  reason: name('Stable code.'),
  objects: optional(
    list(
      'Up to three of the pods or volume claims that the cause is about.',
      text('`namespace/name`', { maxLength: 317 }),
      {
        maxItems: MAX_CAUSE_OBJECTS,
      },
    ),
  ),
  message: optional(text('A description of the cause, and how to fix it.', { maxLength: 512 })),
})
