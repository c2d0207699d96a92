/** Follows the steps of a guide in a folder, as its reader would. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import { type RunOptions, run } from '../run.ts'
import { type Block, expectPrinted, isCommands } from './manual.ts'

/** Saves the whole files, runs the commands, and compares their exit codes and output with the page. */
export async function followGuide(
  blocks: readonly Block[],
  options: RunOptions & { cwd: string },
  runProgram = run,
): Promise<void> {
  for (const block of blocks) {
    const text = `${block.lines.join('\n')}\n`
    if (block.file !== undefined) {
      mkdirSync(dirname(join(options.cwd, block.file)), { recursive: true })
      writeFileSync(join(options.cwd, block.file), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
    } else if (isCommands(block)) {
      const { code, stdout } = await runProgram('sh', ['-ec', `exec 2>&1\n${text}`], options)
      expect(code, text + stdout).toBe(Number(/# exits with (\d+)\n$/.exec(text)?.[1] ?? 0))
      expectPrinted(block, stdout)
    }
  }
}
