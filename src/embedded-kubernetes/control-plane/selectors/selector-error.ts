/** Thrown for a selector that cannot be parsed. The request fails with 400 BadRequest and this message. */
export class SelectorError extends Error {
  readonly code = 'BadRequest'

  constructor(message: string) {
    super(message)
    this.name = 'SelectorError'
  }
}
