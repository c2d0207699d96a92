import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '..', '..')

export const readFromRoot = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

/** A generator's output: the full content of each file, by path from the repository root. */
export type GeneratedFiles = ReadonlyMap<string, string>

export interface Generator {
  readonly name: string
  /** Folders that may contain only this generator's files. */
  readonly owns?: readonly string[]
  run(): GeneratedFiles | Promise<GeneratedFiles>
}

/** Returns the path and content of a hand-written page, with each part between `<!-- generated: name -->` and `<!-- end -->` replaced. */
export function withParts(path: string, parts: Readonly<Record<string, string>>): [string, string] {
  let text = readFromRoot(path)
  for (const [name, content] of Object.entries(parts)) {
    const start = `<!-- generated: ${name} -->`
    const from = text.indexOf(start)
    const to = text.indexOf('<!-- end -->', from)
    if (from < 0 || to < 0) throw new Error(`${path} has no part "${name}"`)
    text = `${text.slice(0, from + start.length)}\n${content}\n${text.slice(to)}`
  }
  return [path, text]
}
