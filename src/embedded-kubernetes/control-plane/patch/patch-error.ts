/**
 * The error for a patch that cannot be applied. Its code is one of:
 * - `BadRequest`: the patch itself is malformed (400, or 413 if it has too many operations).
 * - `TestFailed`: a `test` operation of a JSON patch failed (422).
 * - `Invalid`: the patch has an invalid operation or does not fit the document (422, or 500 where kube-apiserver
 *   answers with that).
 */
export class PatchError extends Error {
  readonly code: 'Invalid' | 'BadRequest' | 'TestFailed'
  /** The HTTP status code of the response. */
  readonly status: number

  constructor(code: PatchError['code'], message: string, status?: number) {
    super(message)
    this.name = 'PatchError'
    this.code = code
    this.status = status ?? (code === 'BadRequest' ? 400 : 422)
  }
}
