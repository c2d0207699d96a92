/** Says what the fallback does while the current template fails, or why it cannot help. */
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { plural } from '../../base/plural.ts'
import type { Note } from '../plan.ts'
import { hasFallback } from './addon-workloads.ts'
import type { PoolFacts } from './facts.ts'

export function withFallbackState(cause: Note, facts: PoolFacts): Note {
  const state = fallbackState(facts)
  return state === undefined ? cause : { ...cause, message: `${cause.message}; ${state.text}` }
}

export function failingFallback(facts: PoolFacts): Note | undefined {
  const { fails, text = '' } = fallbackState(facts) ?? {}
  // Under `kobe up`, every edit of a local chart makes the stored template unusable. That matters only if the new one fails.
  return fails && facts.fallback ? { reason: Reason.FallbackFailed, message: text, level: 'Warning' } : undefined
}

/** What a fallback or a pause does about the current template, or undefined if there is nothing to say. */
function fallbackState({
  fallback,
  substitute,
  observed,
  proof,
  history,
}: PoolFacts): { text: string; fails: boolean } | undefined {
  if (substitute === undefined) {
    const isWanted = hasFallback(observed.pool.spec) && proof.isPending && (history.pin ?? history.pause) === undefined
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
