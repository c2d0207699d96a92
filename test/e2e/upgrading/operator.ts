import { join } from 'node:path'
import { onTestFailed } from 'vitest'
import { NODE, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'

/** Starts `kobe operator` of the release in `root`, and prints its output if the test fails. */
export function startOperatorOf(root: string, flags: readonly string[], options: Parameters<typeof start>[2]) {
  const operator = start(NODE, [join(root, 'bin', 'kobe.js'), 'operator', ...flags], options)
  onTestFailed(() => say(operator.output()))
  const stop = async () => {
    operator.child.kill()
    await operator.exited
  }
  return { output: () => operator.output(), stop }
}
