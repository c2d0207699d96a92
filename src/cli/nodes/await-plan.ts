/** Says that the server is still planning, which takes many seconds for a large cluster. */

import type { CommandContext } from '../define-command.ts'

const REPORT_SECONDS = 5

export async function awaitPlan<T>({ output, quiet }: CommandContext, planning: Promise<T>): Promise<T> {
  let seconds = 0
  const reporting = setInterval(() => {
    seconds += REPORT_SECONDS
    if (!quiet) output.note(`planning: ${seconds}s so far`)
  }, REPORT_SECONDS * 1000)
  return await planning.finally(() => clearInterval(reporting))
}
