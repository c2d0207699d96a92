/** Collects the unknown and duplicate fields of one request body, and ignores, warns about or rejects them as `fieldValidation` says. */
import { badRequest } from '../errors.ts'

export type FieldValidation = 'Strict' | 'Warn' | 'Ignore'

/** The maximum number of unknown or duplicate fields that are reported for one request `[k8s saveStrictError]`. */
export const MAX_FINDINGS = 100

export class FieldFindings {
  readonly mode: FieldValidation
  readonly #isOnePass: boolean
  readonly #messages: string[] = []
  /** For the message of each duplicate field, a function that reports whether the field at another path comes before it in the body. */
  readonly #duplicates = new Map<string, (path: string) => boolean>()

  /**
   * With `isOnePass`, unknown and duplicate fields are reported in the order of the body, as kube-apiserver does for a
   * built-in object. For other bodies it reports the duplicate fields first.
   */
  constructor(mode: FieldValidation, isOnePass = false) {
    this.mode = mode
    this.#isOnePass = isOnePass
  }

  /** Records a duplicate field. `follows` reports whether the field at another path comes before it in the body. */
  duplicate(path: string, follows: (path: string) => boolean): void {
    const message = `duplicate field "${path}"`
    if (this.#isOnePass) this.#duplicates.set(message, follows)
    this.#add(message, () => false)
  }

  unknown(path: string): void {
    this.#add(`unknown field "${path}"`, (other) => this.#duplicates.get(other)?.(path) ?? false)
  }

  #add(message: string, isLater: (other: string) => boolean): void {
    const messages = this.#messages
    if (this.mode === 'Ignore' || messages.length >= MAX_FINDINGS || messages.includes(message)) return
    const later = messages.findIndex(isLater)
    messages.splice(later < 0 ? messages.length : later, 0, message)
  }

  /** @throws ApiError 400 in Strict mode if an unknown or duplicate field was recorded. The message starts with `prefix`. */
  refuse(prefix = ''): void {
    if (this.mode !== 'Strict' || this.#messages.length === 0) return
    throw badRequest(`${prefix}strict decoding error: ${this.#messages.join(', ')}`)
  }

  /** Returns the texts for the response's `Warning` headers. There are none unless the mode is `Warn`. */
  warnings(): readonly string[] {
    return this.mode === 'Warn' ? [...this.#messages] : []
  }
}
