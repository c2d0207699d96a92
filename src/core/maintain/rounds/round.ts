/** A round takes one change through all clusters of a file. */
export interface Round {
  /** It counts the rounds of one change, so that two people who start the same line arrive at the same round. */
  readonly number: number
  /** How often `--retry-changed` has said that a script was edited. It is part of the digest's salt. */
  readonly edition: number
  readonly digest: string
  /** The selectors as text. A cluster that is finished for some nodes is not finished for others. */
  readonly selection: string
  readonly isAppliedOnce: boolean
  /** The clusters of the file, so that Kobe notices if one is taken out of an unfinished round. One that has not answered has no ID. */
  readonly clusters?: readonly { readonly context: string; readonly id?: string | undefined }[]
}
