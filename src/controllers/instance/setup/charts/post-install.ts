/** Helm runs a `post-install` hook after the workloads are ready only if it waits for them itself. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

/** Helm's own limit for an unpacked chart. */
const MAX_BYTES = 100 * 2 ** 20

/** Searches the text of a chart and its values, without rendering them. In doubt it says yes. */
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
