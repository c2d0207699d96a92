/** Starts detached processes, and reports when they are ready and when they exit. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { open } from 'node:fs/promises'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { PACKAGE_ROOT } from '../../../package-root.ts'
import { readyDescriptor } from '../programs/own-process.ts'
import { isBuildCurrent } from './clone-build.ts'
import { type Program, packageCopier, programIn } from './package-copy.ts'
import { identify, isSameStart, type ProcessIdentity, startTimes } from './process-identity.ts'

export interface DetachedProcessOptions {
  /** The Node.js executable. Defaults to the current one. */
  readonly nodePath?: string
  /** The folder in which Node.js caches compiled code. By default there is no cache, which makes a start slower. */
  readonly compileCacheDir?: string
  readonly nodeFlags?: readonly string[]
  /**
   * The folder into which Kobe's installed package is copied for the processes to run from. By default they run from
   * the package itself.
   */
  readonly packageCopies?: string | undefined
  /** How often adopted processes are polled, in milliseconds. Defaults to 1000. */
  readonly pollEveryMs?: number
}

interface SpawnRequest {
  readonly program: Program
  readonly args: readonly string[]
  readonly logPath: string
  readonly onReady: () => void
  readonly onExit: () => void
}

export interface DetachedProcesses {
  /** Resolves once the process is spawned, before it is ready. Rejects with the system error if spawning fails. */
  spawn(request: SpawnRequest): Promise<ProcessIdentity>
  /**
   * Calls `onExit` once when an adopted process exits. It does nothing for a child of this process, or for a process
   * that is already watched.
   */
  watch(identity: ProcessIdentity, onExit: () => void): void
  close(): void
}

const defaultPollMs = 1000

export function createDetachedProcesses(options: DetachedProcessOptions = {}): DetachedProcesses {
  const children = new Map<number, ChildProcess>()
  const adopted = new Map<number, { readonly startTime: string; readonly onExit: () => void }>()
  const programPath = programFinder(options)
  let polling = false
  const poll = async () => {
    const alive = await startTimes([...adopted.keys()])
    for (const [pid, { startTime, onExit }] of [...adopted]) {
      if (isSameStart(startTime, alive.get(pid))) continue
      adopted.delete(pid)
      onExit()
    }
  }
  const timer = setInterval(() => {
    if (polling || adopted.size === 0) return
    polling = true
    const done = () => {
      polling = false
    }
    poll().then(done, done)
  }, options.pollEveryMs ?? defaultPollMs)
  timer.unref()
  return {
    async spawn(request) {
      const child = await startChild(await programPath(request.program), request, options, children)
      const pid = child.pid ?? 0
      // If the process has already exited, the result is an identity that matches no process.
      return (await identify(pid)) ?? { pid, startTime: 'ended' }
    },
    watch({ pid, startTime }, onExit) {
      if (!children.has(pid) && !adopted.has(pid)) adopted.set(pid, { startTime, onExit })
    },
    close() {
      clearInterval(timer)
      adopted.clear()
      for (const child of children.values()) child.removeAllListeners('exit')
      children.clear()
    },
  }
}

async function startChild(
  path: string,
  request: SpawnRequest,
  options: DetachedProcessOptions,
  children: Map<number, ChildProcess>,
): Promise<ChildProcess> {
  const log = await open(request.logPath, 'a', 0o600)
  try {
    const child = spawn(options.nodePath ?? process.execPath, [...(options.nodeFlags ?? []), path, ...request.args], {
      detached: true,
      cwd: dirname(request.logPath),
      // The environment is not inherited, because it may hold secrets and the operator's settings.
      env: options.compileCacheDir === undefined ? {} : { NODE_COMPILE_CACHE: options.compileCacheDir },
      stdio: ['ignore', log.fd, log.fd, 'pipe'],
    })
    await once(child, 'spawn')
    keepTrack(child, request, children)
    detach(child, request.onReady)
    return child
  } finally {
    await log.close()
  }
}

function programFinder(options: DetachedProcessOptions): (program: Program) => Promise<string> {
  const copy = options.packageCopies === undefined ? undefined : packageCopier(PACKAGE_ROOT, options.packageCopies)
  return async (program) => {
    if (import.meta.url.endsWith('.ts') && !isBuildCurrent(PACKAGE_ROOT))
      return fileURLToPath(new URL(`../programs/${program}.ts`, import.meta.url))
    return programIn((await copy?.()) ?? PACKAGE_ROOT, program)
  }
}

function keepTrack(child: ChildProcess, request: SpawnRequest, children: Map<number, ChildProcess>): void {
  const { pid } = child
  if (pid === undefined) return
  children.set(pid, child)
  child.once('exit', () => {
    children.delete(pid)
    request.onExit()
  })
}

/** Lets this process exit even while the child is running, and calls `onReady` when the child writes to its readiness pipe. */
function detach(child: ChildProcess, onReady: () => void): void {
  child.unref()
  const pipe = child.stdio[readyDescriptor]
  if (pipe === undefined || pipe === null || !('unref' in pipe) || typeof pipe.unref !== 'function') return
  pipe.unref()
  pipe.once('data', onReady)
  pipe.on('error', onReady)
}
