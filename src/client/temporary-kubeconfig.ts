/** The kubeconfig of a scoped lease, in a private temporary directory. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorMessage } from '../base/error-message.ts'
import { KobeError } from './errors.ts'
import type { LeaseKubeconfig } from './kubeconfig-file.ts'
import { contentOf, saveFile } from './save-file.ts'

export interface TemporaryKubeconfig {
  readonly path: string
  /** Throws `KobeError` if the file has to stay, because the job added something of its own to it. */
  remove(): Promise<void>
}

export function writeTemporary(lease: LeaseKubeconfig): TemporaryKubeconfig {
  const folder = makeTemporaryFolder()
  const path = join(folder, `kobe-${lease.id}.yaml`)
  saveFile(path, lease.kubeconfig)
  return {
    path,
    async remove() {
      // Loading the YAML parser would make a short job noticeably slower.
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
