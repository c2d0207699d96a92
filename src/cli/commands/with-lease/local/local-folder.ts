/**
 * Manages the temporary folder of `kobe with-lease --local` and `kobe envtest`. Its name contains the process ID, so that a
 * later run can remove the folder of a process that was killed with SIGKILL.
 */

import { hash } from 'node:crypto'
import { lstatSync, readdirSync, rmSync, statSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { removeContainersOf } from '../../../../backends/embedded/containers/state-containers.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { isProcessGone } from '../../../../client/process-gone.ts'
import { contentOf, writePrivate } from '../../../../client/save-file.ts'
import { makeTemporaryFolder } from '../../../../client/temporary-kubeconfig.ts'
import type { Output } from '../../../terminal/output.ts'

const LEASE_FILE = 'lease.json'

export async function makeLocalFolder(output: Output): Promise<string> {
  const onError = (error: unknown): void =>
    output.note(`kobe: the folder of an earlier run stays: ${errorMessage(error)}`)
  // The name includes a hash of the hostname and PID namespace, because containers may share a temporary folder, and a
  // process ID is meaningless in another namespace.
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
  writePrivate(join(folder, LEASE_FILE), JSON.stringify({ kubeconfigPath, kubeconfig }), { isTransient: true })
}

async function remove(folder: string): Promise<void> {
  const stats = lstatSync(folder, { throwIfNoEntry: false })
  if (!stats?.isDirectory() || stats.uid !== process.getuid?.()) return
  const { kubeconfigPath, kubeconfig } = JSON.parse(contentOf(join(folder, LEASE_FILE))?.toString() ?? '{}')
  // The lease's kubeconfig is deleted only if it is unchanged, because the job may have added its own entries.
  if (kubeconfigPath && contentOf(kubeconfigPath)?.toString() === kubeconfig)
    rmSync(dirname(kubeconfigPath), { recursive: true, force: true })
  // A container is left over only if the Docker or Podman client was killed too, before it had started the container.
  await removeContainersOf(folder)
  rmSync(folder, { recursive: true, force: true })
}
