/**
 * Backs up the folder of a member or of the host API server, even while it is running. SQLite's own backup cannot be
 * used, because the running process holds an exclusive lock on the database.
 */

import { existsSync, readFileSync } from 'node:fs'
import { cp, mkdir, open, rm, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { codeOf } from '../../../base/error-code.ts'
import { isDamagedDatabase, isDamagedLog } from '../../../embedded-kubernetes/control-plane/index.ts'
import { damagedFiles, hasDatabase } from './damaged-files.ts'
import { openMemberFolder } from './member-folder.ts'
import { memberFile } from './member-record.ts'

const ATTEMPTS = 20
const WAL = `${memberFile.data}-wal`
/**
 * The size of the header of SQLite's write-ahead log. The header contains a salt that changes whenever SQLite starts to
 * overwrite the log.
 */
const WAL_HEADER_BYTES = 32

/** Copies a member's folder, and records the copy as a stopped member. A member that is being created or destroyed is skipped. */
export async function backUpMember(from: string, to: string): Promise<void> {
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    await rm(to, { recursive: true, force: true })
    const record = await openMemberFolder(from).readRecord()
    if (record === undefined || record.desired === 'Destroyed') return
    await mkdir(to, { mode: 0o700 })
    if (!(await copyFiles(from, to))) continue
    const { launch: _process, ...stopped } = record
    return await openMemberFolder(to).writeRecord({ ...stopped, desired: 'Stopped' })
  }
  throw new Error(`${from} is written too fast to be copied; stop Kobe first`)
}

/**
 * Checks the copy that `backUpMember` has made, and returns the paths of the original's files that are damaged. A running
 * server does not notice such damage, because it serves from memory.
 */
export async function damageInBackup(from: string, to: string): Promise<string[]> {
  // The log must be damaged in the original too, because a log that is written during the copy can look damaged in the
  // copy. The database is then left unopened, so that the start after a restore finds the log and reports the loss.
  if ((await hasDamagedLog(to)) && (await hasDamagedLog(from))) return [join(from, WAL)]
  const damaged = await damagedFiles(to)
  const database = join(to, memberFile.data)
  if (hasDatabase(to) && (await isDamagedDatabase(database))) damaged.push(database)
  return damaged.map((path) => join(from, relative(to, path)))
}

const hasDamagedLog = async (folder: string): Promise<boolean> =>
  existsSync(join(folder, WAL)) && (await isDamagedLog(readFileSync(join(folder, WAL))))

/**
 * Copies a member's files, and returns whether the copy is consistent.
 * IMPORTANT: the database must be copied before its write-ahead log. Every page that a checkpoint changes meanwhile is
 * then in the copy of the log, unless SQLite has restarted the log, which this function detects.
 */
async function copyFiles(from: string, to: string): Promise<boolean> {
  try {
    const before = await generationOf(from)
    for (const name of [memberFile.pki, memberFile.copy, memberFile.data, WAL, memberFile.damagedLog])
      if (existsSync(join(from, name)))
        await cp(join(from, name), join(to, name), { recursive: true, preserveTimestamps: true })
    return before === (await generationOf(from)) && existsSync(join(from, memberFile.record))
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return false
    throw error
  }
}

async function generationOf(folder: string): Promise<string> {
  const data = join(folder, memberFile.data)
  const wal = join(folder, WAL)
  if (!existsSync(data)) return ''
  const { ino, mtimeMs } = await stat(data)
  if (!existsSync(wal)) return `${ino} ${mtimeMs}`
  const file = await open(wal)
  const { buffer } = await file.read(Buffer.alloc(WAL_HEADER_BYTES), 0, WAL_HEADER_BYTES, 0).finally(() => file.close())
  return `${ino} ${mtimeMs} ${buffer.toString('hex')}`
}
