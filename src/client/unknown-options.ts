/** JavaScript callers have no type check, so a misspelt option such as `tll` would be dropped without a word. */
import { closest } from '../base/closest.ts'

/** Only warns, because programs may pass a larger configuration object. */
export function warnOfUnknownOptions(options: object, known: readonly string[]): void {
  for (const name of Object.keys(options).filter((key) => !known.includes(key))) {
    const meant = closest(name, known)
    const hint = meant === undefined ? '' : `; did you mean ${meant}?`
    process.emitWarning(`leaseCluster ignores the unknown option ${name}${hint}`, { code: 'KOBE_UNKNOWN_OPTION' })
  }
}
