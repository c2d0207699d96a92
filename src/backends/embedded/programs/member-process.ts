/**
 * The entry point of a member's own process: `node member-process.ts <folder> <launch id>`.
 * The process outlives the program that started it. It exits by itself when its folder is gone or the record there
 * names another launch, and shuts down cleanly on SIGTERM. The exit code is 0 in those cases, 1 if it could not start
 * or close, and 2 for wrong arguments.
 */

import { SupersededError, startMemberServer } from './member-server.ts'
import { announceReady, keepLogBounded, logError, logLine, ownIdentity } from './own-process.ts'

/** How often the process checks its folder. A member whose folder is removed by hand keeps running for at most this long. */
const checkEveryMs = 2000

const [folder, launchId] = process.argv.slice(2)

async function main(folder: string, launchId: string): Promise<void> {
  const server = await startMemberServer({ folder, launchId, process: await ownIdentity(), onError: logError })
  logLine(`answers on port ${server.port}, process ${process.pid}`)
  let ending = false
  const end = (reason: string) => {
    if (ending) return
    ending = true
    logLine(`ends: ${reason}`)
    server.close().then(
      () => process.exit(0),
      (error: unknown) => {
        logError(error, 'closing')
        process.exit(1)
      },
    )
  }
  process.on('SIGTERM', () => end('told to'))
  process.on('SIGINT', () => end('told to'))
  // Readiness is announced only after the signal handlers are installed, because the parent may send a signal immediately afterwards.
  announceReady()
  setInterval(() => {
    keepLogBounded(folder)
    if (!server.isCurrent()) end('its folder is gone or asks for another launch')
  }, checkEveryMs)
}

if (folder === undefined || launchId === undefined) {
  logLine('use: member-process <folder> <launch id>')
  process.exitCode = 2
} else {
  try {
    await main(folder, launchId)
  } catch (error) {
    const superseded = error instanceof SupersededError
    if (superseded) logLine(`cannot start: ${error.message}`)
    else logError(error, 'cannot start')
    process.exit(superseded ? 0 : 1)
  }
}
