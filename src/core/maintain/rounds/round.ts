/** A round takes one change through all clusters of a file. */
export interface Round {
  /** It counts the rounds of one change, so that two people who start the same line arrive at the same round. */
  readonly number: number
  /** How often `--retry-changed` has said that a file was edited. It is part of the digest's salt. */
  readonly edition: number
  readonly digest: string
  /** The digest without the edition. A rejection has this one, so that it knows a command that returns. */
  readonly baseDigest: string
  /**
   * When the round began with its present command. A round that keeps the proofs of the one before keeps this time too,
   * so it also says which proofs and approvals count.
   */
  readonly roundStart: string
  /** The selectors as text. A cluster that is finished for some nodes is not finished for others. */
  readonly selection: string
  readonly isAppliedOnce: boolean
}

/** A cluster that has not answered has no ID. */
export interface ClusterName {
  readonly context: string
  readonly id?: string | undefined
}

/** Another machine may have another name for the same cluster. */
export const isSameCluster = (a: ClusterName, b: ClusterName): boolean =>
  a.context === b.context || (a.id !== undefined && a.id === b.id)

export interface Wave {
  readonly contexts: readonly string[]
  readonly bakeMs: number
  readonly maxClusters: number
  readonly requireProof: boolean
  readonly needsApproval?: boolean
}

export const ROUND_START = '{round-start}'

export const usesRoundStart = (command: readonly string[]): boolean =>
  command.some((word) => word.includes(ROUND_START))

/** Returns the value of the placeholder, such as `20270110T030000Z`. Debian and Ubuntu name their snapshots in that form. */
export const asSnapshot = (roundStart: string): string => roundStart.replace(/[-:]/g, '')
