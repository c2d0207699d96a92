/** Manages the single process that hosts shared members, and adopts it after an operator restart. */
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createKeyedQueue } from '../../../base/keyed-queue.ts'
import type { Clock } from '../../../kube/clock.ts'
import { writeWhole } from '../../../net/write-file.ts'
import type { DetachedProcesses } from '../processes/detached-process.ts'
import { findByArgument, isAlive, type ProcessIdentity } from '../processes/process-identity.ts'
import { readUnlessCorrupt } from '../records/member-folder.ts'
import { type HostRecord, hostFile, parseHostRecord } from './shared-protocol.ts'

export interface HostProcess {
  /** Returns the running process, and starts one if there is none. */
  ensure(): Promise<ProcessIdentity>
  /** Returns the running process, if any. */
  present(): Promise<ProcessIdentity | undefined>
  watch(identity: ProcessIdentity): void
  /** Waits until the process listens and returns its socket. Rejects if it exits or times out. */
  socket(): Promise<string>
}

interface HostProcessOptions {
  readonly sharedDir: string
  readonly processes: DetachedProcesses
  readonly onExit: () => void
  readonly clock: Clock
}

/** The maximum length of a Unix socket's path. On some systems `sun_path` holds only 104 bytes, including the terminating zero. */
const maxSocketPathBytes = 100
const listenTimeoutMs = 20_000
const retryEveryMs = 10
const only = 'host'

export function createHostProcess({ sharedDir, processes, onExit, clock }: HostProcessOptions): HostProcess {
  const queue = createKeyedQueue()
  const recordPath = join(sharedDir, hostFile.record)
  const exited = () => {
    queue.run(only, () => removeEnded(sharedDir)).then(onExit, onExit)
  }
  const start = async (): Promise<ProcessIdentity> => {
    const launch = { id: randomBytes(16).toString('hex'), at: clock.now() }
    await mkdir(sharedDir, { recursive: true, mode: 0o700 })
    const socket = await socketPath(sharedDir)
    await writeWhole(recordPath, JSON.stringify({ launch, socket }))
    const identity = await processes.spawn({
      program: 'shared-process',
      args: [sharedDir, launch.id, socket],
      logPath: join(sharedDir, hostFile.log),
      onReady: () => undefined,
      onExit: exited,
    })
    await writeWhole(recordPath, JSON.stringify({ launch: { ...launch, process: identity }, socket }))
    return identity
  }
  const present = () => livingHost(sharedDir)
  return {
    present,
    ensure: () => queue.run(only, async () => (await present()) ?? (await start())),
    watch: (identity) => processes.watch(identity, exited),
    async socket() {
      const deadline = performance.now() + listenTimeoutMs
      while (performance.now() < deadline) {
        const record = await readHostRecord(sharedDir)
        if (record === undefined || (await livingHost(sharedDir)) === undefined)
          throw new Error('the shared process ended')
        if (await isListening(record.socket)) return record.socket
        await delay(retryEveryMs)
      }
      throw new Error(`the shared process does not listen after ${listenTimeoutMs / 1000} s`)
    },
  }
}

const readHostRecord = (sharedDir: string): Promise<HostRecord | undefined> =>
  readUnlessCorrupt(join(sharedDir, hostFile.record), parseHostRecord)

/**
 * Returns the shared process if it is alive. It also finds a process whose PID was never recorded, because the launcher
 * was killed right after spawning it.
 */
async function livingHost(sharedDir: string): Promise<ProcessIdentity | undefined> {
  const record = await readHostRecord(sharedDir)
  if (record === undefined) return undefined
  const known = record.launch.process ?? (await findByArgument(record.launch.id))
  return known !== undefined && (await isAlive(known)) ? known : undefined
}

/** Removes the folder and socket of the shared process once that process has exited. */
async function removeEnded(sharedDir: string): Promise<void> {
  if ((await livingHost(sharedDir)) !== undefined) return
  const record = await readHostRecord(sharedDir)
  if (record !== undefined) await removeSocket(record.socket, sharedDir)
  await rm(sharedDir, { recursive: true, force: true })
}

async function removeSocket(socket: string, sharedDir: string): Promise<void> {
  const folder = dirname(socket)
  await rm(folder === sharedDir ? socket : folder, { recursive: true, force: true })
}

/** Returns the path of the control socket. It is in `sharedDir`, or in the temporary directory if that path would be too long. */
async function socketPath(sharedDir: string): Promise<string> {
  const beside = join(sharedDir, 'control.sock')
  if (Buffer.byteLength(beside) <= maxSocketPathBytes) return beside
  const digest = hash('sha256', sharedDir, 'hex').slice(0, 16)
  const folder = join(tmpdir(), `kobe-${digest}`)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  return join(folder, 'control.sock')
}

async function isListening(path: string): Promise<boolean> {
  const socket = connect(path)
  try {
    await once(socket, 'connect')
    return true
  } catch {
    // ENOENT and ECONNREFUSED mean that the process is not listening yet.
    return false
  } finally {
    socket.destroy()
  }
}
