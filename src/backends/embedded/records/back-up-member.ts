/**
 * Backs up the folder of a member or of the host API server, even while it is running. SQLite's own backup cannot be
 * used, because the running process holds an exclusive lock on the database.
 */

import { existsSync, readFileSync } from 'node:fs'
import { cp, mkdir, open, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf } from '../../../base/error-code.ts'
import { isDamagedLog } from '../../../embedded-kubernetes/control-plane/index.ts'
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
 * Reports whether the write-ahead log in this folder is corrupt, so that a start from it would lose writes. A running
 * server does not notice such corruption.
 */
export const hasDamagedLog = async (folder: string): Promise<boolean> =>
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
