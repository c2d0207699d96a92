/** Defines the response schemas of `GET /v1/leases/:id/plan` and `GET /v1/leases/:id/explain`. */

import type { Static } from '@sinclair/typebox'
import { choice, object, optional, text } from '../../api/field.ts'
import { LEASE_MOMENTS } from '../../core/lease/moments.ts'
import { NoteView } from '../server/note-schema.ts'
import { array, count } from '../server/schema.ts'
import { LeaseDetail } from './lease-schema.ts'

const LEASE_PLAN_ACTIONS = [
  'AddFinalizer',
  'RemoveFinalizer',
  'ProbeCandidate',
  'TakePlace',
  'LeavePlace',
  'RecordIntent',
  'ReserveInstance',
  'CreateConnectToken',
  'CaptureDiagnostics',
  'DeleteConnectToken',
  'DeleteLease',
] as const

const LeaseActionView = object('One step.', {
  kind: choice(LEASE_PLAN_ACTIONS, 'The action.'),
  cluster: optional(text('The affected cluster; absent if the action is on the lease itself.')),
  message: text('A sentence.'),
})

const MomentView = object(
  'A deadline that applies unless something else happens first.',
  {
    kind: choice(LEASE_MOMENTS, 'What happens then.'),
    at: text('When (RFC 3339).'),
    message: text('A sentence.'),
  },
  { title: 'LeaseDeadline' },
)

const planned = {
  at: text('When the plan was computed (RFC 3339).'),
  upcoming: array('Upcoming deadlines, soonest first.', MomentView),
  notes: array("The planner's current notes on the lease.", NoteView),
}

export const LeasePlan = object(
  "A read-only preview of the lease's next reconcile.",
  {
    id: text('Id of the lease.'),
    phase: LeaseDetail.properties.phase,
    next_phase: LeaseDetail.properties.phase,
    actions: array('Actions of the next reconcile, in order.', LeaseActionView),
    next_look_seconds: optional(
      count('Seconds until the next scheduled reconcile; absent if only an event triggers one.'),
    ),
    ...planned,
  },
  { title: 'LeasePlan' },
)
export type LeasePlan = Static<typeof LeasePlan>

const { kubeconfig: _kubeconfig, teardown_receipt: _receipt, ...explained } = LeaseDetail.properties

export const LeaseExplanation = object(
  'Why a lease is waiting, bound or ended, and its upcoming deadlines. Contains no credential.',
  {
    ...explained,
    because: object('Why the lease is in this phase.', {
      reason: text('Stable code.'),
      message: text('A sentence.'),
      since: optional(text('Since when (RFC 3339); absent: it is about to be recorded.')),
    }),
    ...planned,
  },
  { title: 'LeaseExplanation' },
)
export type LeaseExplanation = Static<typeof LeaseExplanation>
