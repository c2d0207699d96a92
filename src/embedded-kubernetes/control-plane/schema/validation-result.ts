/**
 * Collects the errors from validating a value against one schema. `matchCount` counts the checks that ran. As in
 * kube-apiserver, the failed branch of an `anyOf` or `oneOf` with the highest count is the one whose errors are
 * reported.
 */
import type { FieldError } from './schema.ts'

/** The maximum number of errors in one result, so that a hostile value cannot cause a huge response. */
const MAX_FINDINGS = 1000

const NONE: readonly FieldError[] = []

export class ValidationResult {
  matchCount = 0
  /** The errors, keyed by field and message. The map is created on the first error, because most values have none. */
  #errors: Map<string, FieldError> | undefined

  get errors(): readonly FieldError[] {
    return this.#errors === undefined ? NONE : [...this.#errors.values()]
  }

  get isValid(): boolean {
    return this.#errors === undefined
  }

  /** Adds errors, up to `MAX_FINDINGS` in total, skipping those that are already present. */
  add(...errors: readonly FieldError[]): void {
    for (const error of errors) {
      this.#errors ??= new Map()
      const key = `${error.field}\n${error.message}`
      if (!this.#errors.has(key) && this.#errors.size < MAX_FINDINGS) this.#errors.set(key, error)
    }
  }

  /** Drops the errors but keeps `matchCount`. */
  forget(): void {
    this.#errors = undefined
  }

  merge(other: ValidationResult): void {
    if (!other.isValid) this.add(...other.errors)
    this.matchCount += other.matchCount
  }
}
