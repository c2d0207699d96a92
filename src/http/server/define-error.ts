export interface ErrorDefinition {
  readonly status: number
  /** The default of `error`. */
  readonly error: string
  /** When it is answered and what a caller does about it; a line of the reference. */
  readonly meaning: string
}

export const define = (status: number, error: string, meaning: string): ErrorDefinition => ({ status, error, meaning })
