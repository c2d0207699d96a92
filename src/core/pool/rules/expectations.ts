/**
 * Rule 0. Until the operator's own writes are in the cache, it may lack members that already exist. The rules that count members (4, 6, 7)
 * plan nothing then. The rules that only repair (1, 3, 5) still run, because they are fenced by UID and resourceVersion.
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
