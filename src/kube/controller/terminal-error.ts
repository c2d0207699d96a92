/** A failure that retrying cannot fix. It is logged, and not retried until the object changes. */
export class TerminalError extends Error {
  override readonly name = 'TerminalError'
  readonly code = 'Terminal'
}

export function isTerminalError(error: unknown): error is TerminalError {
  return error instanceof TerminalError
}
