/** Lets the launcher read and write the files in a member's folder. `member-record.ts` describes those files. */
import { existsSync } from 'node:fs'
import { mkdir, open, readdir, readFile, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { codeOf } from '../../../base/error-code.ts'
import type { Pki } from '../../../embedded-kubernetes/control-plane/index.ts'
import { flush, writeWhole, writeWholeFolder } from '../../../net/write-file.ts'
import { isAlive } from '../processes/process-identity.ts'
import {
  CorruptRecordError,
  type FailureRecord,
  type MemberRecord,
  memberFile,
  parseFailureRecord,
  parseMemberRecord,
  parseReadyRecord,
  pkiFile,
  type ReadyRecord,
} from './member-record.ts'

export interface MemberFolder {
  readonly path: string
  /** Returns undefined if the member is missing or only partly created. */
  readRecord(): Promise<MemberRecord | undefined>
  writeRecord(record: MemberRecord): Promise<void>
  /** Creates the folder with its keys, replacing the remains of an interrupted attempt. */
  create(makePki: () => Promise<Pki>): Promise<void>
  /**
   * Makes the folder's own name, and the copy that the member is to load, survive a power cut. Only a member that
   * keeps its objects on disk needs that.
   */
  persist(): Promise<void>
  readPki(): Promise<Pki>
  /** Returns the content of `ready.json` if the file was written for this launch. */
  readReady(launchId: string): Promise<ReadyRecord | undefined>
  /** Returns true if a process has announced in `ready.json` that it serves from this folder, and is still alive. */
  isServed(): Promise<boolean>
  readFailure(launchId: string): Promise<FailureRecord | undefined>
  /** Returns the last line of the member's log, for use in messages. */
  lastLogLine(): Promise<string | undefined>
  /** Returns the names of the files in the folder, or undefined if the folder does not exist. */
  list(): Promise<string[] | undefined>
  /**
   * Removes the folder. The record is removed last, so that an interrupted removal is resumed. Returns false if a file
   * was written meanwhile, so that the folder still exists.
   */
  remove(): Promise<boolean>
}

const logTailBytes = 2048

export function openMemberFolder(path: string): MemberFolder {
  const file = (name: string) => join(path, name)
  return {
    path,
    readRecord: () => readParsed(file(memberFile.record), parseMemberRecord),
    writeRecord: (record) => writeWhole(file(memberFile.record), `${JSON.stringify(record, undefined, 2)}\n`),
    async create(makePki) {
      const pki = await makePki()
      await mkdir(path, { recursive: true, mode: 0o700 })
      await rm(file(memberFile.pki), { recursive: true, force: true })
      await writeWholeFolder(file(memberFile.pki), pkiFiles(pki))
    },
    async persist() {
      const copies = [file(memberFile.copy)].filter(existsSync)
      // The folder of all members may be new too, so its own name is synced as well.
      await Promise.all([...copies, dirname(path), dirname(dirname(path))].map(flush))
    },
    readPki: () => readPki(file(memberFile.pki)),
    readReady: (launchId) => readOfLaunch(file(memberFile.ready), parseReadyRecord, launchId),
    async isServed() {
      const ready = await readUnlessCorrupt(file(memberFile.ready), parseReadyRecord)
      return ready !== undefined && (await isAlive(ready.process))
    },
    readFailure: (launchId) => readOfLaunch(file(memberFile.failure), parseFailureRecord, launchId),
    lastLogLine: () => lastLine(file(memberFile.log)),
    list: () => listIfThere(path),
    remove: () => removeFolder(path),
  }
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

async function readParsed<T>(path: string, parse: (text: string, path: string) => T): Promise<T | undefined> {
  const text = await readTextIfThere(path)
  return text === undefined ? undefined : parse(text, path)
}

async function readOfLaunch<T extends { readonly launch: string }>(
  path: string,
  parse: (text: string, path: string) => T,
  launchId: string,
): Promise<T | undefined> {
  const record = await readUnlessCorrupt(path, parse)
  return record?.launch === launchId ? record : undefined
}

/**
 * Reads a file in which a process describes itself, and treats a corrupt one as missing. Such a file is not synced, so a
 * power cut can leave it empty, and the next start writes it anew.
 */
export const readUnlessCorrupt = <T>(path: string, parse: (text: string, path: string) => T): Promise<T | undefined> =>
  readParsed(path, parse).catch((error: unknown) => {
    if (error instanceof CorruptRecordError) return undefined
    throw error
  })

function pkiFiles(pki: Pki): Record<string, string> {
  return Object.fromEntries(pkiNames().map((name) => [pkiFile[name], pki[name]]))
}

function pkiNames(): (keyof typeof pkiFile)[] {
  return ['caCert', 'caKey', 'servingCert', 'servingKey', 'adminCert', 'adminKey']
}

async function readPki(path: string): Promise<Pki> {
  const texts = await Promise.all(pkiNames().map((name) => readFile(join(path, pkiFile[name]), 'utf8')))
  const [caCert = '', caKey = '', servingCert = '', servingKey = '', adminCert = '', adminKey = ''] = texts
  return { caCert, caKey, servingCert, servingKey, adminCert, adminKey }
}

async function lastLine(path: string): Promise<string | undefined> {
  try {
    const text = await readTail(path)
    return text.trim().split('\n').at(-1)?.trim() || undefined
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

async function readTail(path: string): Promise<string> {
  const file = await open(path, 'r')
  try {
    const { size } = await file.stat()
    const position = Math.max(0, size - logTailBytes)
    const { buffer, bytesRead } = await file.read(Buffer.alloc(logTailBytes), 0, logTailBytes, position)
    return buffer.toString('utf8', 0, bytesRead)
  } finally {
    await file.close()
  }
}

async function listIfThere(path: string): Promise<string[] | undefined> {
  try {
    return await readdir(path)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

async function removeFolder(path: string): Promise<boolean> {
  const names = (await listIfThere(path)) ?? []
  const others = names.filter((name) => name !== memberFile.record)
  await Promise.all(others.map((name) => rm(join(path, name), { recursive: true, force: true })))
  await rm(join(path, memberFile.record), { force: true })
  try {
    await rmdir(path)
    return true
  } catch (error) {
    const code = codeOf(error)
    if (code === 'ENOENT') return true
    if (code === 'ENOTEMPTY') return false
    throw error
  }
}
