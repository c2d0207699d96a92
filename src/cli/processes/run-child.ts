/**
 * Runs the user's command in this terminal and returns its exit code. Signals are forwarded to the command, except for
 * Ctrl-C on a terminal. After a forwarded signal, the command is killed if it outlasts the grace period.
 */
import type { ChildProcess } from 'node:child_process'
import { constants } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { spawn } from 'cross-spawn'
import { formatDuration } from '../../api/duration.ts'
import { errorMessage } from '../../base/error-message.ts'
import { processEnv, type Variables } from '../../config.ts'
import { findProgram } from '../../net/find-program.ts'
import type { CommandContext } from '../define-command.ts'
import { type EndingSignal, SIGNALS_TO_FORCE } from '../interrupt.ts'
import type { Output } from '../terminal/output.ts'
import { UserError } from '../user-error.ts'
import { trackProcessTree } from './process-tree.ts'

export const DEFAULT_GRACE_PERIOD_MS = 10_000

const CANNOT_BE_RUN = 126
const NOT_FOUND = 127
const POLL_MS = 100
/** The longest delay that `setTimeout` supports. Node.js fires a longer timer immediately. */
const MAX_TIMER_MS = 2 ** 31 - 1

interface ChildOptions {
  /** The changes to this process's environment. A variable whose value is undefined is removed. */
  readonly variables: Variables
  readonly gracePeriodMs: number
  /** When this signal aborts, the command is stopped as if Kobe had received SIGTERM. */
  readonly stop?: AbortSignal
}

export async function runChild(
  { cwd, onSignal, output, ignoresHangup }: Pick<CommandContext, 'cwd' | 'onSignal' | 'output' | 'ignoresHangup'>,
  [program = '', ...args]: readonly string[],
  { variables, gracePeriodMs, stop }: ChildOptions,
): Promise<number> {
  // Node.js starts every program with the default action for SIGHUP, so the protection of `nohup` has to be renewed.
  const needsNohup = ignoresHangup && ['nohup', program].every((name) => findProgram(name, cwd))
  const options = { cwd, env: { ...processEnv(), ...variables }, stdio: 'inherit' } as const
  let child: ChildProcess
  try {
    // This `spawn` comes from cross-spawn, because on Windows, Node.js itself neither finds nor starts a batch file such as npm.cmd.
    child = needsNohup ? spawn('nohup', [program, ...args], options) : spawn(program, args, options)
  } catch (error) {
    output.note(`kobe: ${program} cannot be run: ${errorMessage(error)}`)
    return CANNOT_BE_RUN
  }
  if (child.pid === undefined) return await exitCodeOf(child, program, output)
  const shutdown = createShutdown({ child, pid: child.pid, program }, gracePeriodMs, output)
  const unsubscribe = onSignal(shutdown.onSignal)
  stop?.addEventListener('abort', shutdown.stop)
  try {
    return await exitCodeOf(child, program, output)
  } finally {
    stop?.removeEventListener('abort', shutdown.stop)
    await shutdown.stopDescendants()
    unsubscribe()
  }
}

function exitCodeOf(child: ChildProcess, program: string, output: Output): Promise<number> {
  return new Promise((resolve, reject) => {
    child.on('error', (error: NodeJS.ErrnoException) => {
      if (error.syscall?.startsWith('spawn') !== true) {
        reject(new UserError(`cannot signal ${program}`, { why: error.message, cause: error }))
        return
      }
      output.note(`kobe: ${program} cannot be run: ${error.code === 'ENOENT' ? 'command not found' : error.message}`)
      resolve(error.code === 'ENOENT' ? NOT_FOUND : CANNOT_BE_RUN)
    })
    child.on('exit', (code, signal) => resolve(signal === null ? (code ?? 1) : 128 + constants.signals[signal]))
  })
}

interface Started {
  readonly child: ChildProcess
  readonly pid: number
  readonly program: string
}

function createShutdown({ child, pid, program }: Started, gracePeriodMs: number, output: Output) {
  const tree = trackProcessTree(pid)
  let signals = 0
  let killed = false
  let graceTimer: NodeJS.Timeout | undefined
  const kill = (why: string) => {
    output.note(`kobe: ${why}; killing ${program} and its subprocesses`)
    killed = true
    tree.kill('SIGKILL')
    child.kill('SIGKILL')
  }
  const forward = (signal: EndingSignal, verb = 'forwarded') => {
    if (process.platform === 'win32') {
      kill(`Windows cannot send ${signal}`)
      return
    }
    tree.refresh()
    child.kill(signal)
    if (graceTimer !== undefined) return
    const grace = formatDuration(gracePeriodMs)
    output.note(`kobe: ${verb} ${signal} to ${program}; waiting up to ${grace} for it to exit`)
    graceTimer = setTimeout(() => kill(`still running after ${grace}`), Math.min(gracePeriodMs, MAX_TIMER_MS))
  }
  return {
    stop: (): void => forward('SIGTERM', 'sent'),
    onSignal(signal: EndingSignal): void {
      signals += 1
      if (signals >= SIGNALS_TO_FORCE) kill(`received ${signals} signals`)
      // Ctrl-C on a terminal is not forwarded and starts no grace period. The terminal has already sent it to the
      // command, and an interactive command may handle it and keep running.
      else if (signal !== 'SIGINT' || process.stdin.isTTY !== true) forward(signal)
      else if (signals === SIGNALS_TO_FORCE - 1) output.note(`kobe: press Ctrl-C again to kill ${program}`)
    },
    /**
     * Stops the subprocesses that outlive a signalled command, as those of a shell do. They get SIGTERM and the rest of
     * the grace period.
     */
    async stopDescendants(): Promise<void> {
      if (graceTimer === undefined) return
      tree.kill('SIGTERM')
      while (!killed && tree.refresh().length > 0) await sleep(POLL_MS)
      clearTimeout(graceTimer)
    },
  }
}
