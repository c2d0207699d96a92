import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { LeasedCluster } from '../../../client/leased-cluster.ts'
import type { CommandContext } from '../../define-command.ts'
import { UserError } from '../../user-error.ts'

/** Waits for the receipt of a released lease and writes it to a file. It is acknowledged only afterwards, so that a failed write loses nothing. */
export async function saveReceipt(
  { output, signal, cwd }: CommandContext,
  cluster: LeasedCluster,
  file: string,
): Promise<void> {
  const result = await cluster
    .receipt({ signal, onWaiting: ({ message }) => output.progress(message) })
    .finally(output.progressDone)
  const fix = `the receipt is kept: \`kobe receipt ${cluster.id}\` shows it`
  await writeFile(resolve(cwd, file), `${JSON.stringify(result, null, 2)}\n`).catch((cause: Error) => {
    throw new UserError(`cannot write ${file}`, { why: cause.message, fix, cause })
  })
  if (result.state !== 'verified') throw new UserError(result.message, { fix })
  await cluster.acknowledgeReceipt()
  output.hint(`${result.message}; the receipt is in ${file}`)
}
