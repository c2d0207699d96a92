/** Detects misspelt options of `leaseCluster`, such as `tll`. JavaScript callers have no type check that would catch them. */
import { closest } from '../base/closest.ts'

/** Emits a process warning for each unknown option. It does not throw, because a program may pass a larger configuration object. */
export function warnOfUnknownOptions(options: object, known: readonly string[]): void {
  for (const name of Object.keys(options).filter((key) => !known.includes(key))) {
    const meant = closest(name, known)
    const hint = meant === undefined ? '' : `; did you mean ${meant}?`
    process.emitWarning(`leaseCluster ignores the unknown option ${name}${hint}`, { code: 'KOBE_UNKNOWN_OPTION' })
  }
}
