/** A defect that is planted to see whether it is caught: one text of one source file, replaced as the file is loaded. */
export interface PlantedDefect {
  /** What the defect does. */
  readonly name: string
  /** The rule or invariant that it breaks, as `design/architecture.md` or the explorer names it. */
  readonly breaks: string
  /** Relative to the root of the repository. */
  readonly file: string
  /** Must occur in the file exactly once. */
  readonly find: string
  readonly replace: string
  /** The worlds in which to search for the defect, in order. */
  readonly worlds: readonly string[]
}
