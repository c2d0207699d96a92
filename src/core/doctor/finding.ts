/**
 * Defines the findings that `kobe doctor` reports. Every check yields at least one finding, so that a check that did
 * not run cannot be mistaken for one that passed.
 */
import type { Attention } from '../attention/entry.ts'

export const CHECKS = ['operator', 'rights', 'crds', 'certificates', 'policies', 'host', 'pools', 'clusters'] as const
export type Check = (typeof CHECKS)[number]

/** The possible results of a check. A `note` needs no action, and `unchecked` means that the check could not be made. */
export const RESULTS = ['ok', 'note', 'warning', 'error', 'unchecked'] as const

export interface Verdict {
  readonly result: (typeof RESULTS)[number]
  readonly message: string
  readonly fix?: string
  /** The attention entry from which this verdict was derived, if any. */
  readonly attention?: Attention
}

export interface Finding extends Verdict {
  readonly check: Check
  /** What was checked, such as `pool ci`. */
  readonly subject: string
}

export const ok = (message: string): Verdict => ({ result: 'ok', message })
export const warning = (message: string, fix: string): Verdict => ({ result: 'warning', message, fix })
export const error = (message: string, fix: string): Verdict => ({ result: 'error', message, fix })
export const unchecked = (message: string, fix: string): Verdict => ({ result: 'unchecked', message, fix })

export const orOk = (problems: readonly Verdict[], message: string): Verdict[] =>
  problems.length > 0 ? [...problems] : [ok(message)]

export function verdictOf(attention: Attention): Verdict {
  const { severity: result, reason, cause, advice, command } = attention
  const isRemedy = /^kobe pool (undo|resume) /.test(command)
  const alone = isRemedy ? `run \`${command}\`` : `remove that cause; \`${command}\` has the details`
  const fix = advice === undefined ? alone : `${advice}, then run \`${command}\``
  return { result, message: `${reason}: ${cause}`, fix, attention }
}
