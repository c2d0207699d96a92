import { provideTool, type ToolName } from '../../scripts/assets/tools.ts'

/** Fetches the tools that a fresh clone lacks. @throws if one of them cannot be fetched */
export function requireTools(...names: readonly ToolName[]): void {
  for (const name of names) {
    const problem = provideTool(name)
    if (problem !== undefined) throw new Error(`the tool ${name} is missing: ${problem}`)
  }
}
