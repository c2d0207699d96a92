/** What is read from the cluster only to decide whether an upgrade may start. */
export interface UpgradeFacts {
  /** The version of the API server that responded. */
  readonly serverVersion: string
  /** Nodes outside every group. They are not upgraded, but the skew policy applies to them. */
  readonly ungroupedNodes: readonly NodeVersion[]
  /** One description per object that is written in an API version which the target no longer serves. */
  readonly removedApiUses: readonly string[]
  /** Why that check could not be made, if retrying would not help. */
  readonly removedApiError?: string
}

export interface NodeVersion {
  readonly name: string
  readonly version: string | undefined
  readonly isControl: boolean
}
