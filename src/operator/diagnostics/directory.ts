/** Stores diagnostics in a private directory. Each bundle has one file with its content and one with its metadata. */
import { open, readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { makeFolder } from '../../client/make-folder.ts'
import { writeWhole } from '../../net/write-file.ts'
import type { BundleEntry, BundleMeta, BundleStorage } from './archive.ts'

const ABANDONED_MS = 3_600_000
const META = '.meta.json'

export function directoryStorage(dir: string, maxBytes = 2 ** 30): BundleStorage {
  return {
    maxBytes,
    async put(id, meta, json) {
      makeFolder(dir)
      // Write the metadata last: it marks the bundle as complete.
      await writeWhole(join(dir, `${id}.json`), json)
      await writeWhole(join(dir, `${id}${META}`), JSON.stringify(meta))
    },
    async get(id) {
      const meta = await readMeta(join(dir, `${id}${META}`))
      // An open file stays readable even if it is pruned during the download.
      return meta && { ...meta, open: async () => (await open(join(dir, `${id}.json`))).createReadStream() }
    },
    list: () => listBundles(dir),
    sweep: () => removeIncomplete(dir),
  }
}

async function readMeta(path: string): Promise<BundleMeta | undefined> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as BundleMeta
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

const isMissing = (error: unknown): boolean => error instanceof Error && 'code' in error && error.code === 'ENOENT'

/** Removes partial files and bundles without metadata, left by a crash. */
async function removeIncomplete(dir: string): Promise<void> {
  const files = new Set(await filesIn(dir))
  for (const file of files) {
    if (files.has(`${file.slice(0, file.indexOf('.'))}${META}`)) continue
    const path = join(dir, file)
    const { mtimeMs } = await stat(path)
    if (Date.now() - mtimeMs > ABANDONED_MS) await rm(path, { force: true })
  }
}

const filesIn = (dir: string): Promise<string[]> =>
  readdir(dir).catch((error: unknown) => {
    if (isMissing(error)) return []
    throw error
  })

async function listBundles(dir: string): Promise<BundleEntry[]> {
  const entries: BundleEntry[] = []
  for (const file of (await filesIn(dir)).filter((name) => name.endsWith(META))) {
    const meta = await readMeta(join(dir, file))
    const remove = async (): Promise<void> => {
      await rm(join(dir, file.replace(META, '.json')), { force: true })
      await rm(join(dir, file), { force: true })
    }
    if (meta !== undefined) entries.push({ ...meta, storedBytes: meta.bytes, remove })
  }
  return entries
}
