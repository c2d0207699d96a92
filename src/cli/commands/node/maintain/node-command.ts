/** Runs the user's command for one node. The command gets its own process session, so it has no terminal and Ctrl-C does not reach it. */

import { once } from 'node:events'
import { accessSync, constants as files, statSync } from 'node:fs'
import { constants } from 'node:os'
import { basename, delimiter, resolve } from 'node:path'
import spawn from 'cross-spawn'
import { errorMessage } from '../../../../base/error-message.ts'
import { processEnv } from '../../../../config.ts'
import type { CommandOutcome } from '../../../../core/maintain/record.ts'
import { type CommandValues, valuesProblem, variablesOf, withValues } from '../../../../core/maintain/targets.ts'
import { systemClock } from '../../../../kube/clock.ts'
import type { CommandContext } from '../../../define-command.ts'
import { ignoringGone, trackProcessTree } from '../../../processes/process-tree.ts'
import { DEFAULT_GRACE_PERIOD_MS } from '../../../processes/run-child.ts'
import { usageError } from '../../../user-error.ts'
import { type OutputFile, openOutputFile } from './output-file.ts'

interface NodeCommand {
  readonly command: readonly string[]
  /** The node's values for placeholders such as `{node}`. Undefined for a command that is about the whole cluster. */
  readonly values: CommandValues | undefined
  /** Additional environment variables for the command. */
  readonly env?: Readonly<Record<string, string>>
  readonly timeoutMs: number
  /** The signal that kills the command when it is aborted. */
  readonly signal: AbortSignal
}

const POLL_MS = 100

function isExecutable(path: string): boolean {
  try {
    accessSync(path, files.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/**
 * Throws if the command's program cannot be found, so that a typo is noticed before a node is drained. The check is
 * skipped on Windows, which has other lookup rules, and if the program's name has a placeholder.
 */
export function requireProgram([program]: readonly string[], cwd: string): void {
  if (program === undefined || /^\S*\{(node|address|machine)\}/.test(program) || process.platform === 'win32') return
  const folders = program === basename(program) ? (processEnv()['PATH'] ?? '').split(delimiter) : ['']
  if (folders.some((folder) => isExecutable(resolve(cwd, folder, program)))) return
  throw usageError(
    `${program} was not found, or is not executable`,
    "check its name and permissions; no shell is used, so pipes and the like need `sh -c '...'`",
  )
}

function printer({ output, format, quiet }: CommandContext, node: string, stream: string): (line: string) => void {
  if (quiet && stream === 'stdout') return () => undefined
  if (format === 'json') return (line) => output.event({ event: 'output', node, stream, line })
  return (line) => (format === 'yaml' ? output.note : output.line)(`${node} | ${line.replaceAll('\t', '    ')}`)
}

export async function runNodeCommand(
  context: CommandContext,
  task: NodeCommand & { values: CommandValues },
): Promise<CommandOutcome> {
  const { node } = task.values
  const report = (facts: object): void => {
    if (context.format === 'json') context.output.event({ event: 'command', node, ...facts })
  }
  report({ state: 'started' })
  const outcome = await runWithOutput(
    context,
    task,
    ['stdout', 'stderr'].map((stream) => printer(context, node, stream)),
  )
  report({ state: 'ended', outcome })
  return outcome
}

/**
 * Runs a command and returns its outcome. The first of `readers` gets the lines of stdout, and the second those of
 * stderr. A single reader gets both streams, in the order written.
 */
export async function runWithOutput(
  { output, cwd }: CommandContext,
  task: NodeCommand,
  readers: readonly ((line: string) => void)[],
): Promise<CommandOutcome> {
  const outputs: OutputFile[] = []
  try {
    task.signal.throwIfAborted()
    for (const reader of readers) outputs.push(openOutputFile(reader))
    return await supervise(task, cwd, outputs)
  } catch (error) {
    output.note(`kobe: the command for ${task.values?.node ?? 'a check'} cannot be run: ${errorMessage(error)}`)
    return 'NotStarted'
  } finally {
    await Promise.all(outputs.map((file) => file.close()))
  }
}

async function supervise(
  { command, values, timeoutMs, signal, env: further }: NodeCommand,
  cwd: string,
  outputs: readonly OutputFile[],
): Promise<CommandOutcome> {
  const problem = values && valuesProblem(values, command)
  if (problem !== undefined) throw new Error(problem)
  const [program = '', ...args] = values ? withValues(command, values) : command
  // Without a terminal, ssh may ask for a password in a window. `SSH_ASKPASS_REQUIRE=never` prevents that, unless the
  // user's environment overrides it.
  const env = {
    SSH_ASKPASS_REQUIRE: 'never',
    ...processEnv(),
    ...further,
    ...(values && variablesOf(values)),
  }
  const child = spawn(program, args, {
    cwd,
    env,
    detached: true,
    windowsHide: true,
    stdio: ['ignore', outputs[0]?.fd, outputs.at(-1)?.fd],
  })
  const exited = once(child, 'exit').then(
    ([code, killedBy]): number => code ?? 128 + constants.signals[killedBy as NodeJS.Signals],
  )
  if (child.pid === undefined) return await exited
  const deadline = systemClock.monotonic() + timeoutMs
  const pause = async (): Promise<void> => {
    await systemClock.after(POLL_MS)
    for (const file of outputs) file.read()
  }
  const isRunning = (): boolean => (child.exitCode ?? child.signalCode) === null
  // This prevents an unhandled rejection: on Windows, a missing program is reported only after the spawn. The error is
  // thrown when `exited` is awaited below.
  exited.catch(() => undefined)
  while (isRunning() && !signal.aborted && systemClock.monotonic() < deadline) await pause()
  // The command gets one more poll before it is killed. If this process was suspended past the deadline, the command's
  // exit event may still be queued.
  if (isRunning()) await pause()
  if (!isRunning()) return await exited
  const outcome = signal.aborted ? 'Interrupted' : 'TimedOut'
  await endProcesses(child.pid, pause)
  return outcome
}

/**
 * Ends a command and its descendants with SIGTERM, then SIGKILL after a grace period. Both the process tree and the
 * process group are killed: the tree finds processes that left the group, and the group finds those whose parent has
 * exited.
 */
async function endProcesses(pid: number, pause: () => Promise<void>): Promise<void> {
  const tree = trackProcessTree(pid)
  tree.kill('SIGTERM')
  if (process.platform === 'win32') return
  const deadline = systemClock.monotonic() + DEFAULT_GRACE_PERIOD_MS
  while (tree.refresh().length > 0 && systemClock.monotonic() < deadline) await pause()
  tree.kill('SIGKILL')
  ignoringGone(() => process.kill(-pid, 'SIGKILL'))
}
