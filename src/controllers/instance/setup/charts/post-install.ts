/**
 * Detects charts that may have a `post-install` hook. They need `helm --wait`, or Helm would run the hook before the
 * workloads are ready.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

/** Helm's own limit for an unpacked chart. */
const MAX_BYTES = 100 * 2 ** 20

/**
 * Reports whether the text `post-install` appears in a chart or its values, without rendering them. It also returns
 * true for an archive that it cannot search.
 */
export async function mayHavePostInstallHook(folder: string): Promise<boolean> {
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const content = await readFile(join(entry.parentPath, entry.name))
    const isArchive = content[0] === 0x1f && content[1] === 0x8b
    const text = isArchive
      ? await promisify(gunzip)(content, { maxOutputLength: MAX_BYTES }).catch(() => undefined)
      : content
    if (text === undefined || text.includes('post-install') || (isArchive && text.includes('.tgz\0'))) return true
  }
  return false
}
