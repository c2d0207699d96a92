/** Writes a lease's kubeconfig to a private temporary directory, and removes it when the lease is released. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorMessage } from '../base/error-message.ts'
import { KobeError } from './errors.ts'
import type { LeaseKubeconfig } from './kubeconfig-file.ts'
import { contentOf, saveFile } from './save-file.ts'

export interface TemporaryKubeconfig {
  readonly path: string
  /**
   * Deletes the file and its directory.
   * @throws KobeError if the file is kept, because the job has added entries of its own to it.
   */
  remove(): Promise<void>
}

export function writeTemporary(lease: LeaseKubeconfig): TemporaryKubeconfig {
  const folder = makeTemporaryFolder()
  const path = join(folder, `kobe-${lease.id}.yaml`)
  saveFile(path, lease.kubeconfig)
  return {
    path,
    async remove() {
      // The file is parsed only if it was changed, because loading the YAML parser would make a short job noticeably slower.
      if ((contentOf(path)?.toString() ?? lease.kubeconfig) !== lease.kubeconfig) {
        const { markOf, removeLease } = await import('./kubeconfig-file.ts')
        if ((await removeLease(path, markOf(lease))) !== 'file')
          throw new KobeError('file', `${path} is kept, because it holds more than ${lease.id}`)
      }
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

export function makeTemporaryFolder(prefix = 'kobe-'): string {
  try {
    return mkdtempSync(join(tmpdir(), prefix))
  } catch (cause) {
    const why = errorMessage(cause)
    const fix = 'set TMPDIR to a writable directory'
    throw new KobeError('file', `cannot write to ${tmpdir()}`, { why, fix, cause })
  }
}
