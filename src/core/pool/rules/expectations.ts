/**
 * Reports whether the operator's own earlier writes have yet to reach its cache, which may then lack members that
 * already exist. Rules that count members, such as scale-up, scale-down and drifted-ready, are skipped then. Rules that
 * judge each member on its own, such as the unhealthy rule, still run, because their writes are conditional on the
 * member's UID and resourceVersion.
 */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Note } from '../../plan.ts'
import type { PoolFacts } from '../facts.ts'

export const ownWritesUnseen = (facts: PoolFacts): boolean => !facts.observed.expectationsMet

export const expectationsNote: Note = {
  reason: Reason.WaitingForCache,
  message: 'earlier creates or deletes are not visible yet: no creates, drift recycles or scale-down in this pass',
  level: 'Debug',
}
