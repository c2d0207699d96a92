export interface ErrorDefinition {
  readonly status: number
  /** The default of `error`. */
  readonly error: string
  /** When it occurs and what to do; shown in the reference. */
  readonly meaning: string
}

export const define = (status: number, error: string, meaning: string): ErrorDefinition => ({ status, error, meaning })
