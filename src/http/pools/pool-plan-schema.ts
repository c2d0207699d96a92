/** Response schema of `GET /v1/pools/:name/plan`. */
import { type Static, Type } from '@sinclair/typebox'
import { NoteView } from '../server/note-schema.ts'

const text = (description: string) => Type.String({ description })
const count = (description: string) => Type.Integer({ description, minimum: 0 })

const PLAN_ACTIONS = ['AddFinalizer', 'RemoveFinalizer', 'CreateInstance', 'RecycleInstance', 'StampInstance'] as const

const ActionView = Type.Object(
  {
    kind: Type.Unsafe<(typeof PLAN_ACTIONS)[number]>({
      type: 'string',
      enum: [...PLAN_ACTIONS],
      description: 'The action.',
    }),
    member: Type.Optional(text('Name of the member; absent: the pool itself.')),
    reason: Type.Optional(text('Why a member is recycled, such as `spec_drift` or `scale_down`.')),
    message: text('A sentence.'),
  },
  { description: 'One step.' },
)

const UpgradeView = Type.Object(
  {
    remaining: count('Outdated members that are in use or usable, leased ones included.'),
    floor: count('Minimum number of Ready members during the upgrade.'),
    maxRecycling: count('Maximum number of members recycled at once; 0 pauses the upgrade.'),
    maxSurge: count('Maximum number of extra members during the upgrade, within the ceiling.'),
    startedAt: Type.Optional(text('When it started (RFC 3339); absent before its first reconcile.')),
  },
  { description: 'The change of the template that is being rolled out; absent when no member is outdated.' },
)

export const PoolPlan = Type.Object(
  {
    name: text('Name of the pool.'),
    at: text('When the plan was computed (RFC 3339).'),
    actions: Type.Array(ActionView, { description: 'Actions of the next reconcile, in order.' }),
    notes: Type.Array(NoteView, { description: 'Reasons for the steps taken and skipped.' }),
    nextLookSeconds: Type.Optional(
      count('Seconds until the next scheduled reconcile; absent if only an event triggers one.'),
    ),
    upgrade: Type.Optional(UpgradeView),
  },
  { description: "A read-only preview of the pool's next reconcile." },
)
export type PoolPlan = Static<typeof PoolPlan>
