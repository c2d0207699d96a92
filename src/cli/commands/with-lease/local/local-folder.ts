/** The folder of a `--local` run. Its name says whose it is, so that a later run can remove what SIGKILL has left. */

import { hash } from 'node:crypto'
import { lstatSync, readdirSync, rmSync, statSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { removeContainersOf } from '../../../../backends/embedded/containers/state-containers.ts'
import { isProcessGone } from '../../../../client/process-gone.ts'
import { contentOf, writePrivate } from '../../../../client/save-file.ts'
import { makeTemporaryFolder } from '../../../../client/temporary-kubeconfig.ts'

const LEASE_FILE = 'lease.json'

export async function makeLocalFolder(onError: (error: unknown) => void): Promise<string> {
  // Containers may share a temporary folder, and a process ID means nothing outside its own.
  const space = [hostname(), statSync('/proc/self/ns/pid', { throwIfNoEntry: false })?.ino].join()
  const prefix = `kobe-${hash('sha256', space).slice(0, 8)}-`
  const folder = makeTemporaryFolder(`${prefix}${process.pid}-`)
  try {
    for (const name of readdirSync(tmpdir()))
      if (name.startsWith(prefix) && isProcessGone(Number.parseInt(name.slice(prefix.length), 10)))
        await remove(join(tmpdir(), name)).catch(onError)
  } catch (error) {
    onError(error)
  }
  return folder
}

export function noteKubeconfig(
  folder: string,
  { kubeconfigPath, kubeconfig }: { kubeconfigPath: string; kubeconfig: string },
): void {
  writePrivate(join(folder, LEASE_FILE), JSON.stringify({ kubeconfigPath, kubeconfig }))
}

async function remove(folder: string): Promise<void> {
  const stats = lstatSync(folder, { throwIfNoEntry: false })
  if (!stats?.isDirectory() || stats.uid !== process.getuid?.()) return
  const { kubeconfigPath, kubeconfig } = JSON.parse(contentOf(join(folder, LEASE_FILE))?.toString() ?? '{}')
  // A kubeconfig to which the job has added something stays.
  if (kubeconfigPath && contentOf(kubeconfigPath)?.toString() === kubeconfig)
    rmSync(dirname(kubeconfigPath), { recursive: true, force: true })
  // A container stays only if the engine's client was killed too, before it had started it.
  await removeContainersOf(folder)
  rmSync(folder, { recursive: true, force: true })
}
