/** Response schemas of `GET /v1/leases/:id/plan` and `/explain`. */
import { type Static, Type } from '@sinclair/typebox'
import { LEASE_MOMENTS, type LeaseMomentKind } from '../../core/lease/moments.ts'
import { NoteView } from '../server/note-schema.ts'
import { LeaseDetail } from './lease-schema.ts'

const text = (description: string) => Type.String({ description })

const LEASE_PLAN_ACTIONS = [
  'AddFinalizer',
  'RemoveFinalizer',
  'ProbeCandidate',
  'RecordIntent',
  'ReserveInstance',
  'CreateConnectToken',
  'CaptureDiagnostics',
  'DeleteConnectToken',
  'DeleteLease',
] as const

const LeaseActionView = Type.Object(
  {
    kind: Type.Unsafe<(typeof LEASE_PLAN_ACTIONS)[number]>({
      type: 'string',
      enum: [...LEASE_PLAN_ACTIONS],
      description: 'The action.',
    }),
    cluster: Type.Optional(text('The affected cluster; absent if the action is on the lease itself.')),
    message: text('A sentence.'),
  },
  { description: 'One step.' },
)

const MomentView = Type.Object(
  {
    kind: Type.Unsafe<LeaseMomentKind>({
      type: 'string',
      enum: [...LEASE_MOMENTS],
      description: 'What happens then.',
    }),
    at: text('When (RFC 3339).'),
    message: text('A sentence.'),
  },
  { description: 'A deadline that applies unless something else happens first.' },
)

const planned = {
  at: text('When the plan was computed (RFC 3339).'),
  upcoming: Type.Array(MomentView, { description: 'Upcoming deadlines, soonest first.' }),
  notes: Type.Array(NoteView, { description: "The planner's current notes on the lease." }),
}

export const LeasePlan = Type.Object(
  {
    id: text('Id of the lease.'),
    phase: LeaseDetail.properties.phase,
    next_phase: LeaseDetail.properties.phase,
    actions: Type.Array(LeaseActionView, { description: 'Actions of the next reconcile, in order.' }),
    next_look_seconds: Type.Optional(
      Type.Integer({
        description: 'Seconds until the next scheduled reconcile; absent if only an event triggers one.',
        minimum: 0,
      }),
    ),
    ...planned,
  },
  { description: "A read-only preview of the lease's next reconcile." },
)
export type LeasePlan = Static<typeof LeasePlan>

const { kubeconfig: _kubeconfig, teardown_receipt: _receipt, ...explained } = LeaseDetail.properties

export const LeaseExplanation = Type.Object(
  {
    ...explained,
    because: Type.Object(
      {
        reason: text('Stable code.'),
        message: text('A sentence.'),
        since: Type.Optional(text('Since when (RFC 3339); absent: it is about to be recorded.')),
      },
      { description: 'Why the lease is in this phase.' },
    ),
    ...planned,
  },
  { description: 'Why a lease is waiting, bound or ended, and its upcoming deadlines. Contains no credential.' },
)
export type LeaseExplanation = Static<typeof LeaseExplanation>
