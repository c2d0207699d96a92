/** Writes small files atomically, so that a crash leaves either the old or the new content. */
import { randomBytes } from 'node:crypto'
import { mkdir, open, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { codeOf } from '../../../base/error-code.ts'

/** The suffix of temporary files. Those that a crash leaves behind are ignored, and are removed with their folder. */
const temporarySuffix = '.tmp'

/** Writes a temporary file, syncs it, renames it and syncs the folder. The mode is 0600, because some files hold keys. */
export async function writeFileAtomically(path: string, text: string): Promise<void> {
  const temporary = `${path}.${randomBytes(4).toString('hex')}${temporarySuffix}`
  try {
    await writeAndFlush(temporary, text)
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  }
  await flushFolder(dirname(path))
}

async function writeAndFlush(path: string, text: string): Promise<void> {
  const file = await open(path, 'wx', 0o600)
  try {
    await file.writeFile(text)
    await file.sync()
  } finally {
    await file.close()
  }
}

async function flushFolder(path: string): Promise<void> {
  const folder = await open(path, 'r')
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}

/** Creates several files atomically by filling a temporary folder and renaming it. */
export async function writeFolderAtomically(path: string, files: Readonly<Record<string, string>>): Promise<void> {
  const temporary = `${path}.${randomBytes(4).toString('hex')}${temporarySuffix}`
  try {
    await mkdir(temporary, { mode: 0o700 })
    await Promise.all(Object.entries(files).map(([name, text]) => writeAndFlush(join(temporary, name), text)))
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, { recursive: true, force: true })
    throw error
  }
  await flushFolder(dirname(path))
}

export async function readTextIfThere(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    // ENOTDIR means that a part of the path is a file instead of a folder.
    if (['ENOENT', 'ENOTDIR'].includes(codeOf(error))) return undefined
    throw error
  }
}
