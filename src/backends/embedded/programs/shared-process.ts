/**
 * The entry point of the process that hosts many members: `node shared-process.ts <folder> <launch id> <socket>`.
 * The process outlives the program that started it. It exits by itself when its last member is stopped, when it has had
 * no member for `emptyForMs`, and when its folder is gone or the record there names another launch. On SIGTERM it stops
 * its members first. The exit code is 0 after a normal stop, 1 if it could not start or close, and 2 for wrong
 * arguments.
 */
import { once } from 'node:events'
import { readFileSync, rmdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { codeOf } from '../../../base/error-code.ts'
import { memberFile } from '../records/member-record.ts'
import { createHostedMembers } from '../shared/hosted-members.ts'
import { createControlServer } from '../shared/shared-control-server.ts'
import { hostFile, parseHostRecord } from '../shared/shared-protocol.ts'
import { announceReady, keepLogBounded, logError, logLine, ownIdentity } from './own-process.ts'

const checkEveryMs = 2000
const emptyForMs = 30_000

const [folder, launchId, socket] = process.argv.slice(2)

function isCurrent(folder: string, launchId: string): boolean {
  const path = join(folder, hostFile.record)
  try {
    return parseHostRecord(readFileSync(path, 'utf8'), path).launch.id === launchId
  } catch (error) {
    if (['ENOENT', 'CorruptRecord'].includes(codeOf(error))) return false
    throw error
  }
}

async function main(folder: string, launchId: string, socket: string): Promise<void> {
  let ending = false
  let lastUsed = performance.now()
  const members = createHostedMembers(await ownIdentity(), logError)
  const end = (reason: string) => {
    if (ending) return
    ending = true
    logLine(`ends: ${reason}`)
    members.close().then(
      () => leave({ folder, launchId, socket }, 0),
      (error: unknown) => {
        logError(error, 'closing')
        leave({ folder, launchId, socket }, 1)
      },
    )
  }
  const check = async () => {
    keepLogBounded(folder)
    if (!isCurrent(folder, launchId)) return end('its folder is gone or asks for another launch')
    await members.dropSuperseded()
    if (!members.isEmpty()) lastUsed = performance.now()
    else if (performance.now() - lastUsed > emptyForMs) end('it has no members')
  }
  if (!isCurrent(folder, launchId)) return end(`${folder} does not ask for this launch`)
  process.on('SIGTERM', () => end('told to'))
  process.on('SIGINT', () => end('told to'))
  const onStopped = () => (members.isEmpty() ? end('its last member was stopped') : undefined)
  rmSync(socket, { force: true })
  await once(
    createControlServer({ members, isEnding: () => ending, onStopped, onError: logError }).listen(socket),
    'listening',
  )
  announceReady()
  setInterval(() => check().catch((error: unknown) => logError(error, 'checking')), checkEveryMs)
}

/**
 * Removes the process's files and exits. The record is removed last, because the launcher starts no other process for
 * this folder while the record names a living one.
 */
function leave(
  paths: { readonly folder: string; readonly launchId: string; readonly socket: string },
  exitCode: number,
): void {
  if (isCurrent(paths.folder, paths.launchId)) {
    rmSync(paths.socket, { force: true })
    rmSync(join(paths.folder, memberFile.log), { force: true })
    rmSync(join(paths.folder, memberFile.previousLog), { force: true })
    rmSync(join(paths.folder, hostFile.record), { force: true })
    for (const path of new Set([dirname(paths.socket), paths.folder])) removeEmptyFolder(path)
  }
  process.exit(exitCode)
}

function removeEmptyFolder(folder: string): void {
  try {
    rmdirSync(folder)
  } catch (error) {
    // The error is only logged. ENOTEMPTY is expected if the next process for this folder is already being started.
    logError(error, 'removing the folder')
  }
}

if (folder === undefined || launchId === undefined || socket === undefined) {
  logLine('use: shared-process <folder> <launch id> <socket>')
  process.exitCode = 2
} else {
  try {
    await main(folder, launchId, socket)
  } catch (error) {
    logError(error, 'cannot start')
    process.exit(1)
  }
}
