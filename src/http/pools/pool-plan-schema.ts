/** Defines the response schema of `GET /v1/pools/:name/plan`. */

import type { Static } from '@sinclair/typebox'
import { choice, object, optional, text } from '../../api/field.ts'
import { NoteView } from '../server/note-schema.ts'
import { array, count } from '../server/schema.ts'

const PLAN_ACTIONS = ['AddFinalizer', 'RemoveFinalizer', 'CreateInstance', 'RecycleInstance', 'StampInstance'] as const

const ActionView = object('One step.', {
  kind: choice(PLAN_ACTIONS, 'The action.'),
  member: optional(text('Name of the member; absent: the pool itself.')),
  reason: optional(text('Why a member is recycled, such as `spec_drift` or `scale_down`.')),
  message: text('A sentence.'),
})

const UpgradeView = object('The change of the template that is being rolled out; absent when no member is outdated.', {
  remaining: count('Outdated members that are in use or usable, leased ones included.'),
  floor: count('Minimum number of Ready members during the upgrade.'),
  maxRecycling: count('Maximum number of members recycled at once; 0 pauses the upgrade.'),
  maxSurge: count('Maximum number of extra members during the upgrade, within the ceiling.'),
  startedAt: optional(text('When it started (RFC 3339); absent before its first reconcile.')),
})

export const PoolPlan = object(
  "A read-only preview of the pool's next reconcile.",
  {
    name: text('Name of the pool.'),
    at: text('When the plan was computed (RFC 3339).'),
    actions: array('Actions of the next reconcile, in order.', ActionView),
    notes: array('Reasons for the steps taken and skipped.', NoteView),
    nextLookSeconds: optional(
      count('Seconds until the next scheduled reconcile; absent if only an event triggers one.'),
    ),
    upgrade: optional(UpgradeView),
  },
  { title: 'PoolPlan' },
)
export type PoolPlan = Static<typeof PoolPlan>
