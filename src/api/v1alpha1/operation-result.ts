/** Why a NodeOperation makes no progress, and what it has done to the workloads of its cluster. */
import type { Static } from '@sinclair/typebox'
import { choice, list, name, object, optional, text, timestamp } from '../field.ts'

/** Maximum length of the lists of a result. */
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
  leftOut: optional(
    list(
      'Nodes that it left out.',
      object('One node.', { name: nodeName, reason: name('Stable code.'), message: text('Why.', { maxLength: 512 }) }),
      { maxItems: MAX_LISTED },
    ),
  ),
  endedJobs: optional(list('Jobs and other pods that it ended while they ran.', title, { maxItems: MAX_LISTED })),
})

export type OperationHold = Static<typeof HoldSchema>
export type OperationResult = Static<typeof ResultSchema>
