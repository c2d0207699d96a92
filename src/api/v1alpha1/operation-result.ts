/** Defines the status fields that say why a NodeOperation makes no progress, and how it has affected the cluster's workloads. */
import type { Static } from '@sinclair/typebox'
import { choice, count, flag, list, name, object, optional, text, timestamp } from '../field.ts'
import { MAX_RECORDED } from './availability-status.ts'

/** The maximum length of each list in a NodeOperation's `status.result`. */
export const MAX_LISTED = 50

const title = name('Its kind, namespace and name.', { maxLength: 400 })
const nodeName = name('Name of the node.', { maxLength: 253 })

export const HoldSchema = object('Set while the operation takes no further node down.', {
  kind: choice(
    ['Waiting', 'WaitingForJobs', 'Paused', 'Frozen'],
    '`Waiting` and `WaitingForJobs` hold the next batch, `Paused` holds the running one, and `Frozen` lasts until a person ends it.',
  ),
  cause: text('What it waits for.', { maxLength: 4096 }),
  since: timestamp('When a hold of this kind began.'),
})

export const ResultSchema = object('Set when the operation ends. Each list has at most 50 entries.', {
  summary: text('The outcome alone. If `message` differs, there is more to know.', { maxLength: 4096 }),
  cause: optional(
    text('Unless it succeeded: its message without the headline and the listed gaps.', { maxLength: 4096 }),
  ),
  headline: optional(
    text('What is down, the suspect nodes, and the number of nodes left out. Absent if there is none of these.', {
      maxLength: 4096,
    }),
  ),
  judgedBy: optional(
    list(
      'After a success that took nodes down: the health checks that had to pass. If it is empty, Kobe judged by readiness alone.',
      name('Name of a health check.', { maxLength: 63 }),
      { maxItems: MAX_LISTED },
    ),
  ),
  suspects: optional(list('Nodes that the change has probably broken.', nodeName, { maxItems: MAX_LISTED })),
  leftOut: optional(
    list(
      'Nodes that it left out.',
      object('One node.', { name: nodeName, reason: name('Stable code.'), message: text('Why.', { maxLength: 512 }) }),
      { maxItems: MAX_LISTED },
    ),
  ),
  preempted: optional(
    list('Workloads whose pods were preempted by successors of evicted pods.', title, { maxItems: MAX_LISTED }),
  ),
  endedJobs: optional(list('Jobs and other pods that it ended while they ran.', title, { maxItems: MAX_LISTED })),
})

const GapSchema = object('One gap.', {
  uid: name('UID of the workload or Service.', { maxLength: 64 }),
  name: title,
  loses: choice(['EveryPod', 'Majority'], 'Whether it had no Ready pod, or no majority of Ready members.'),
  majority: optional(count('`Majority`: how many Ready members make one.')),
  workload: optional(name('A Service: the workload of the last pod that it had.', { maxLength: 400 })),
  since: timestamp('When it began.'),
  seconds: optional(count('How long it lasted. Absent while both the gap and the operation go on.')),
  ongoing: optional(flag('It was not over when Kobe last looked.')),
  nodes: list('The first ten nodes that were in progress when it began.', nodeName, { maxItems: 10 }),
  foreseen: optional(flag("Whether the plan at the operation's start named it. Absent if that plan is not known.")),
})

export const GapsSchema = object(
  'Each time that a workload or Service lost its last Ready pod or its majority during the operation, whatever the cause.',
  {
    items: optional(
      list('The 50 longest gaps, and while the operation runs also those that go on.', GapSchema, {
        maxItems: MAX_RECORDED,
      }),
    ),
    omitted: optional(count('How many further gaps there were.')),
    unwatched: optional(
      list(
        'Periods in which Kobe may have missed a gap, because it was not running or could not reach the cluster.',
        object('One period.', { since: timestamp('Its earliest start.'), until: timestamp('Its end.') }),
        { maxItems: MAX_LISTED },
      ),
    ),
    watchedUntil: timestamp('Up to when this record is complete.'),
    forecast: optional(
      list('While the operation runs: what its plan expects to have a gap.', title, { maxItems: MAX_RECORDED }),
    ),
  },
)

export type GapRecord = Static<typeof GapsSchema>
export type RecordedGap = Static<typeof GapSchema>
export type OperationHold = Static<typeof HoldSchema>
export type OperationResult = Static<typeof ResultSchema>

export const MAX_CAUSE_OBJECTS = 3

export const NodeCauseSchema = object('What holds up its drain most, or why it failed.', {
  reason: name('Stable code.'),
  objects: optional(
    list('The first pods or claims concerned.', text('`namespace/name`', { maxLength: 317 }), {
      maxItems: MAX_CAUSE_OBJECTS,
    }),
  ),
  message: optional(text('This cause alone, with its remedy.', { maxLength: 512 })),
})
