/** A generator's output: the full content of each file, by path from the repository root. */
export type GeneratedFiles = ReadonlyMap<string, string>

export interface Generator {
  readonly name: string
  /** Folders that may contain only this generator's files. */
  readonly owns?: readonly string[]
  run(): GeneratedFiles | Promise<GeneratedFiles>
}
