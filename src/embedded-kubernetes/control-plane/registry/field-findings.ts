/** Unknown and duplicate fields of one request body, and what `fieldValidation` says to do about them. */
import { badRequest } from '../errors.ts'

export type FieldValidation = 'Strict' | 'Warn' | 'Ignore'

/** Findings beyond this limit are not reported `[k8s saveStrictError]`. */
export const MAX_FINDINGS = 100

export class FieldFindings {
  readonly mode: FieldValidation
  readonly #isOnePass: boolean
  readonly #messages: string[] = []
  /** By message. */
  readonly #duplicates = new Map<string, (path: string) => boolean>()

  /** kube-apiserver decodes a whole built-in object in one pass. For other bodies it reports duplicate fields first. */
  constructor(mode: FieldValidation, isOnePass = false) {
    this.mode = mode
    this.#isOnePass = isOnePass
  }

  /** `follows` tells whether another field comes earlier in the body. */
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

  /** @throws ApiError 400 if there is a finding in Strict mode; its message starts with `prefix`, as in kube-apiserver */
  refuse(prefix = ''): void {
    if (this.mode !== 'Strict' || this.#messages.length === 0) return
    throw badRequest(`${prefix}strict decoding error: ${this.#messages.join(', ')}`)
  }

  /** Texts of the `Warning` headers. */
  warnings(): readonly string[] {
    return this.mode === 'Warn' ? [...this.#messages] : []
  }
}
