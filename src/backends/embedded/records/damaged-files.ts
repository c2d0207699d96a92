/** Finds the files in the folder of a member or of the host API server that a start cannot do without, and that are unusable. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { openMemberFolder, readTextIfThere } from './member-folder.ts'
import { CorruptRecordError, memberFile, pkiFile } from './member-record.ts'

export const hasDatabase = (folder: string): boolean =>
  Boolean(statSync(join(folder, memberFile.data), { throwIfNoEntry: false })?.size)

/**
 * Returns the paths of a corrupt record, of unusable keys and certificates, and of a database that is empty or missing.
 * It does not read the database. A member that is being created or destroyed lacks files, and has no damage.
 */
export async function damagedFiles(folder: string): Promise<string[]> {
  try {
    const record = await openMemberFolder(folder).readRecord()
    if (record === undefined || record.desired === 'Destroyed') return []
    const needsDatabase = record.everReady && record.storage === 'sqlite' && record.isolation !== 'container'
    const database = needsDatabase && !hasDatabase(folder) ? [join(folder, memberFile.data)] : []
    return [...database, ...(await damagedKeys(folder))]
  } catch (error) {
    if (error instanceof CorruptRecordError) return [join(folder, memberFile.record)]
    throw error
  }
}

async function damagedKeys(folder: string): Promise<string[]> {
  const paths = Object.values(pkiFile).map((name) => join(folder, memberFile.pki, name))
  const texts = await Promise.all(paths.map(readTextIfThere))
  return paths.filter((path, at) => !isPem(texts[at] ?? '', path.endsWith('.key.pem')))
}

function isPem(text: string, isKey: boolean): boolean {
  try {
    return Boolean(isKey ? createPrivateKey(text) : new X509Certificate(text))
  } catch {
    return false
  }
}
