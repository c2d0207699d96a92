/** Returns the message of a thrown value, which need not be an Error. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

export const toError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)))
