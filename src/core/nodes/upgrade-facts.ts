/** Defines the facts that are read from a cluster only to decide whether an upgrade may start. */
export interface UpgradeFacts {
  /** The version of the API server that responded. */
  readonly serverVersion: string
  /** The minor version that an API server is set to emulate, which it keeps when its program is upgraded. */
  readonly emulatedMinor?: number | undefined
  /** The nodes that belong to no node group. They are not upgraded, but the version skew policy applies to them. */
  readonly ungroupedNodes: readonly NodeVersion[]
  /** A description of each object that is written in an API version that the target release does not serve. */
  readonly removedApiUses: readonly string[]
  /** The reason why the check for removed APIs could not be made, if retrying would not help. */
  readonly removedApiError?: string
}

export interface NodeVersion {
  readonly name: string
  readonly version: string | undefined
  readonly isControl: boolean
}
