/**
 * Words the part of a pool's notice that says whether the pool is refilled from an earlier template while its current
 * one fails, or why it cannot be.
 */
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { plural } from '../../base/plural.ts'
import type { Note } from '../plan.ts'
import { asksForFallback } from './addon-workloads.ts'
import type { PoolFacts } from './facts.ts'

export function withFallbackState(cause: Note, facts: PoolFacts): Note {
  const state = fallbackState(facts)
  return state === undefined ? cause : { ...cause, message: `${cause.message}; ${state.text}` }
}

export function failingFallback(facts: PoolFacts): Note | undefined {
  const { fails, text = '' } = fallbackState(facts) ?? {}
  // An unusable stored template gets no notice of its own, because under `kobe up` every edit of a local chart causes
  // one. It is mentioned only if the new template fails too.
  return fails && facts.fallback ? { reason: Reason.FallbackFailed, message: text, level: 'Warning' } : undefined
}

/**
 * Describes how the pool is refilled during a fallback or a pause, or returns undefined if neither applies. `fails` is
 * true if the earlier template cannot be built.
 */
function fallbackState({
  fallback,
  substitute,
  observed,
  proof,
  history,
}: PoolFacts): { text: string; fails: boolean } | undefined {
  if (substitute === undefined) {
    const isWanted = asksForFallback(observed.pool.spec) && proof.isPending && !(history.pin ?? history.pause)
    return isWanted ? { text: 'there is no fallback, because no other template has worked', fails: false } : undefined
  }
  const { why, revision, template } = substitute
  const name = why === 'pause' ? `the paused revision ${revision.number}` : 'the last template that worked'
  const cannot = (cause: string) => ({ text: `${name} cannot be built: ${cause}`, fails: true })
  if (template.state === 'unusable') return cannot(template.message)
  const { consecutive = 0, lastReason } = fallback?.failures ?? {}
  if (consecutive > 0) return cannot(`${lastReason} (${plural(consecutive, 'failure')} in a row)`)
  return { text: `meanwhile the pool is refilled from ${name}`, fails: false }
}
