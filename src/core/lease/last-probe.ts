/** The last probe of a member, whoever made it. */
export interface LastProbe {
  readonly healthy: boolean
  /** Epoch milliseconds. */
  readonly at: number
}
