/** Implements `kobe up --detach`, which starts `kobe up` in the background and returns when it is ready. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { shellQuoted } from '../../base/shell-quoted.ts'
import { createApi } from '../../client/api.ts'
import type { ClientFile } from '../../client/target.ts'
import { processEnv } from '../../config.ts'
import { systemClock } from '../../kube/clock.ts'
import { markStateDir, openStateDir, type StateDir } from '../../operator/start/state-dir.ts'
import { PACKAGE_ROOT } from '../../package-root.ts'
import type { CommandContext } from '../define-command.ts'
import { EXIT, UserError } from '../user-error.ts'
import { requireSpaceToStart } from './disk-space.ts'
import { type RunningKobe, runningProcess } from './run-lock.ts'
import { printSummary, type ScreenFacts } from './screen.ts'
import { settingsIfReadable } from './settings.ts'
import { STARTER } from './starter.ts'
import { comparableOptions, type UpOptions } from './up-options.ts'

export const LAUNCHER = join(PACKAGE_ROOT, 'bin', 'kobe.js')
const POLL_MS = 25
/** How long to wait for the background Kobe to be ready. */
const START_TIMEOUT_MS = 180_000
/** How long a background Kobe whose start is given up gets to stop its members, before it is killed. */
const STOP_TIMEOUT_MS = 30_000

interface Request {
  readonly options: UpOptions
  readonly flags: readonly string[]
}

/** Starts `kobe up` with `flags` in the background, unless Kobe is already running in the state directory. Returns the exit code. */
export async function runDetached(
  options: UpOptions,
  flags: readonly string[],
  context: CommandContext,
): Promise<number> {
  // Images are downloaded in this foreground process, so that the user sees the progress and the download does not
  // count against the start timeout.
  if (options.containers) await (await import('./containers.ts')).prepareContainers(context, options)
  const dir = openStateDir(options.stateDir)
  context.output.progress('starting Kobe')
  try {
    const running = await untilReady(dir, context.signal)
    return running === undefined
      ? await start(dir, { options, flags }, context)
      : reportRunning(running, { options, flags }, dir, context)
  } finally {
    context.output.progressDone()
  }
}

async function start(dir: StateDir, request: Request, context: CommandContext): Promise<number> {
  // The space is checked here too, because on a full disk the background process cannot write its error to the log.
  requireSpaceToStart(dir.path)
  // The log first gets a name with this process's ID, because another `kobe up --detach` may be starting at the same
  // time. The log is renamed unless that other start takes the state directory.
  const log = `${dir.detachedLog}.${process.pid}`
  const file = openSync(log, 'w', 0o600)
  const child = spawn(process.execPath, [LAUNCHER, 'up', '--quiet', ...request.flags], {
    cwd: context.cwd,
    env: { ...processEnv(), [STARTER]: String(process.pid) },
    detached: true,
    stdio: ['ignore', file, file],
  })
  closeSync(file)
  const exited = once(child, 'exit')
  const stop = async (): Promise<void> => {
    const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS)
    child.kill('SIGTERM')
    await exited.finally(() => clearTimeout(timer))
  }
  const running = await untilReady(dir, context.signal, child).catch(async (error: unknown) => {
    await stop()
    keepLog(log, dir)
    throw error
  })
  context.output.progressDone()
  if (running !== undefined && running.pid !== child.pid) {
    await stop()
    rmSync(log)
    return reportRunning(running, request, dir, context)
  }
  keepLog(log, dir)
  if (running?.facts !== undefined) {
    const loginPath =
      context.terminal &&
      (await loginPathOf(dir, context.signal).catch(async (error: unknown) => {
        await stop()
        throw error
      }))
    return reportStarted(running, running.facts, dir, { ...context, loginPath })
  }
  const end = child.signalCode === null ? '' : ` (it was ended by ${child.signalCode})`
  const lines = readFileSync(dir.detachedLog, 'utf8').split('\n').filter(Boolean)
  context.output.note([...lines, `Kobe did not start${end}; its log is ${dir.detachedLog}`])
  requireSpaceToStart(dir.path)
  return child.exitCode || EXIT.failure
}

/**
 * Requests a single-use login link to the web page, and returns its path. The background process does not make one,
 * because it prints to a log file and not to a terminal.
 */
async function loginPathOf(dir: StateDir, signal: AbortSignal): Promise<string> {
  const { endpoint, token }: ClientFile = JSON.parse(readFileSync(dir.clientFile, 'utf8'))
  const { path } = await createApi({ endpoint, token, source: dir.clientFile }).call('createLoginLink', {}, { signal })
  return path
}

function keepLog(log: string, dir: StateDir): void {
  // The folder is marked as Kobe's state directory again, because a failed start with --memory has removed the marker.
  // Without it, the log would look like one of the user's files.
  markStateDir(dir)
  renameSync(log, dir.detachedLog)
}

/**
 * Waits until the Kobe that has locked the state directory is ready, and returns it. Returns undefined if no Kobe runs
 * there and `child`, if given, has exited.
 */
async function untilReady(dir: StateDir, signal: AbortSignal, child?: ChildProcess): Promise<RunningKobe | undefined> {
  const deadline = systemClock.monotonic() + START_TIMEOUT_MS
  for (;;) {
    const mayStart = child?.exitCode === null && child.signalCode === null
    const running = await runningProcess(dir.lockFile)
    if (running === undefined ? !mayStart : running.starting !== true) return running
    signal.throwIfAborted()
    if (systemClock.monotonic() > deadline) {
      throw new UserError(`Kobe was not ready within ${START_TIMEOUT_MS / 1000} s`, {
        fix: `check ${dir.operatorLog}, run \`kobe down\`, and start it again`,
        exitCode: EXIT.timeout,
      })
    }
    await systemClock.after(POLL_MS)
  }
}

function reportStarted(
  running: RunningKobe,
  facts: ScreenFacts,
  dir: StateDir,
  { output, cwd, loginPath }: CommandContext & { readonly loginPath: Parameters<typeof printSummary>[2] },
): number {
  if (running.notes?.length) output.note(running.notes)
  printSummary(output, facts, loginPath)
  output.line(`Kobe runs in the background as process ${running.pid}, and its output goes to ${dir.detachedLog}.`)
  output.line(`\`${downCommand(dir, cwd)}\` stops it.`)
  const { shell } = facts
  if (shell.length > 0) output.file(['To use it from this shell:', ...shell].join('\n  '))
  if (running.problem === undefined) return EXIT.ok
  throw new UserError('Kobe is running, but its default pool is not ready as requested', {
    why: running.problem,
    fix: '`kobe explain pool` shows the cause',
    exitCode: EXIT.unavailable,
  })
}

/** Returns the given flags that the running Kobe was started without, or with another value. */
function unappliedFlags(running: RunningKobe, { options, flags }: Request, dir: StateDir): string[] {
  const { httpPort, httpsPort, hostPort } = settingsIfReadable(dir.settingsFile)
  const ports = { '--http-port': httpPort, '--https-port': httpsPort, '--host-port': hostPort }
  const actual: Record<string, unknown> = { ...running.options, ...ports, '--cancel-operations': false }
  const wanted = comparableOptions(options)
  return flags
    .map((flag) => flag.replace(/=.*/s, ''))
    .filter((flag) => wanted[flag] !== actual[flag] && !(flag in ports && wanted[flag] === 0))
}

function reportRunning(running: RunningKobe, request: Request, dir: StateDir, { output, cwd }: CommandContext): number {
  output.progressDone()
  const { pid } = running
  const unapplied = unappliedFlags(running, request, dir)
  if (unapplied.length > 0)
    output.note(`warning: a running Kobe cannot apply ${unapplied.join(', ')}; stop it, and run this command again`)
  output.line(`Kobe is already running in ${dir.path} as process ${pid}, with the options that it was started with.`)
  output.line(`\`${downCommand(dir, cwd)}\` stops it.`)
  return EXIT.ok
}

const downCommand = ({ path }: StateDir, cwd: string): string =>
  path === join(cwd, '.kobe') ? 'kobe down' : `kobe down --state-dir ${shellQuoted(path)}`
