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

/** What the fallback does about a current template that is not proven, or undefined if there is nothing to say. */
function fallbackState({ fallback, observed, proof }: PoolFacts): { text: string; fails: boolean } | undefined {
  if (!hasFallback(observed.pool.spec) || !proof.isPending) return undefined
  const cannot = (why: string) => ({ text: `the last template that worked cannot be built: ${why}`, fails: true })
  if (fallback !== undefined) {
    const { consecutive, lastReason } = fallback.failures
    if (consecutive > 0) return cannot(`${lastReason} (${plural(consecutive, 'failure')} in a row)`)
    return { text: 'meanwhile the pool is refilled from the last template that worked', fails: false }
  }
  const { lastWorking } = observed
  if (lastWorking?.state === 'unusable') return cannot(lastWorking.message)
  const text =
    lastWorking === undefined
      ? 'there is no fallback, because no working template is stored'
      : 'there is no fallback, because the stored template is the current one'
  return { text, fails: false }
}
