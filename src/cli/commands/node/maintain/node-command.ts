/** Runs the user's command for one node. The command gets its own process session, so it has no terminal and Ctrl-C does not reach it. */

import { once } from 'node:events'
import { constants } from 'node:os'
import { spawn } from 'cross-spawn'
import { errorMessage } from '../../../../base/error-message.ts'
import { plural } from '../../../../base/plural.ts'
import { processEnv } from '../../../../config.ts'
import {
  type CommandValues,
  valuesProblem,
  variablesOf,
  withValues,
} from '../../../../core/maintain/command/targets.ts'
import type { CommandOutcome } from '../../../../core/maintain/record/record.ts'
import { ROUND_START } from '../../../../core/maintain/rounds/round.ts'
import { truncate } from '../../../../core/nodes/state/step-view.ts'
import { systemClock } from '../../../../kube/clock.ts'
import { findProgram } from '../../../../net/find-program.ts'
import { shownPath } from '../../../../net/shown-path.ts'
import type { Call, Captured } from '../../../../runs/caller.ts'
import type { CommandContext } from '../../../define-command.ts'
import { ignoringGone, trackProcessTree } from '../../../processes/process-tree.ts'
import { DEFAULT_GRACE_PERIOD_MS } from '../../../processes/run-child.ts'
import { usageError } from '../../../user-error.ts'
import type { CommandCluster } from './command-cluster.ts'
import type { LineReader } from './line-feed.ts'
import { type OutputPipe, openOutputPipe } from './output-pipe.ts'
import { hasBrokenShebang } from './scripts.ts'

type NodeCommand = Call & { readonly cluster: CommandCluster }

/** How many characters of a command's stdout are captured. */
const MAX_STDOUT_LENGTH = 1 << 20
const POLL_MS = 100
/** The most time that one poll counts against the command's timeout. While this process is suspended, a command that prints has to wait for it. */
const MAX_POLL_MS = 2_000
/** How long the end of the output waits for the outcome to be stored. The API server may be down with the node. */
const MAX_STORING_MS = 1_000

/**
 * Throws if the command's program cannot be found or started, so that a typo is noticed before a node is drained. The check is
 * skipped on Windows, which has other lookup rules, and if the program's name has a placeholder.
 */
export function requireProgram([program]: readonly string[], cwd: string): void {
  if (program === undefined || process.platform === 'win32') return
  if (/^\S*\{(node|address|machine|context)\}/.test(program)) return
  const path = findProgram(program, cwd)
  if (path !== undefined && hasBrokenShebang(path))
    throw usageError(
      `${shownPath(program, cwd)} has the line endings of Windows, so it cannot be started`,
      'save it with LF line endings, for example with dos2unix',
    )
  if (path !== undefined) return
  throw usageError(
    `${shownPath(program, cwd)} was not found, or is not executable`,
    "check its name and permissions; no shell is used, so pipes and the like need `sh -c '...'`",
  )
}

function printer({ output, format, quiet }: CommandContext, node: string, stream: string): LineReader {
  if (quiet && stream === 'stdout') return { lines: () => undefined }
  const { isBehind } = output
  if (format === 'json')
    return {
      isBehind,
      lines: (lines) => output.events(lines.map((line) => ({ event: 'output', node, stream, line }))),
      omitted: (bytes) => output.event({ event: 'omitted', node, stream, bytes }),
    }
  const print = format === 'yaml' ? output.note : output.lines
  return {
    isBehind,
    lines: (lines) => print(lines.map((line) => `${node} | ${line.replaceAll('\t', '    ')}`)),
    omitted: (bytes) =>
      print([`kobe: left out ${plural(bytes, 'byte')} from ${node}, which came faster than they could be printed`]),
  }
}

/** Runs a command without showing its output. Of the last line of stderr, only the beginning is kept. */
export async function captureCommand(
  context: CommandContext,
  task: NodeCommand,
  mergesStreams = false,
): Promise<Captured> {
  const stdout: string[] = []
  let [line, length] = ['', 0]
  const keepAll = (lines: readonly string[]): void => {
    for (const one of lines) {
      length += one.length + 1
      if (length <= MAX_STDOUT_LENGTH) stdout.push(one)
    }
  }
  const keepLast = (lines: readonly string[]): void => {
    line = truncate(lines.findLast((one) => one.trim() !== '')?.trim() ?? line)
  }
  const readers = [...(mergesStreams ? [] : [{ lines: keepAll }]), { lines: keepLast }]
  return { outcome: await runWithOutput(context, task, readers), stdout, line }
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
async function runWithOutput(
  { output, cwd }: CommandContext,
  task: NodeCommand,
  readers: readonly LineReader[],
): Promise<CommandOutcome> {
  const outputs: OutputPipe[] = []
  let outcome: CommandOutcome = 'NotStarted'
  try {
    for (const reader of readers) outputs.push(await openOutputPipe(reader))
    task.signal.throwIfAborted()
    const { variables, close } = task.cluster.open(task.command, task.values?.node)
    outcome = await supervise(task, { cwd, variables }, outputs).finally(close)
  } catch (error) {
    output.note(`kobe: the command for ${task.values?.node ?? 'a check'} cannot be run: ${errorMessage(error)}`)
  }
  if (task.storeOutcome) await Promise.race([task.storeOutcome(outcome), systemClock.after(MAX_STORING_MS)])
  await Promise.all(outputs.map((pipe) => pipe.close()))
  return outcome
}

const expanded = ({ command, values, cluster, roundStart = ROUND_START }: NodeCommand): string[] =>
  (values ? withValues(command, values) : command).map((word) =>
    word.replaceAll(ROUND_START, roundStart).replaceAll('{context}', () => cluster.context),
  )

async function supervise(
  task: NodeCommand,
  { cwd, variables }: { cwd: string; variables: Record<string, string> },
  outputs: readonly OutputPipe[],
): Promise<CommandOutcome> {
  const { command, values, timeoutMs, signal, roundStart } = task
  const problem = values && valuesProblem(values, command)
  if (problem !== undefined) throw new Error(problem)
  const [program = '', ...args] = expanded(task)
  // Without a terminal, ssh may ask for a password in a window. `SSH_ASKPASS_REQUIRE=never` prevents that, unless the
  // user's environment overrides it.
  const env = {
    SSH_ASKPASS_REQUIRE: 'never',
    ...processEnv(),
    ...variables,
    ...(roundStart && { KOBE_ROUND_START: roundStart }),
    ...(values && variablesOf(values)),
  }
  const child = spawn(program, args, {
    cwd,
    env,
    detached: true,
    windowsHide: true,
    stdio: ['ignore', outputs[0]?.input, outputs.at(-1)?.input],
  })
  const exited = once(child, 'exit').then(
    ([code, killedBy]): number => code ?? 128 + constants.signals[killedBy as NodeJS.Signals],
  )
  if (child.pid === undefined) return await exited
  let leftMs = timeoutMs
  const pause = async (): Promise<void> => {
    const startedAt = systemClock.monotonic()
    await systemClock.after(POLL_MS)
    for (const pipe of outputs) pipe.catchUp()
    leftMs -= Math.min(MAX_POLL_MS, systemClock.monotonic() - startedAt)
  }
  const isRunning = (): boolean => (child.exitCode ?? child.signalCode) === null
  // This prevents an unhandled rejection: on Windows, a missing program is reported only after the spawn. The error is
  // thrown when `exited` is awaited below.
  exited.catch(() => undefined)
  while (isRunning() && !signal.aborted && leftMs > 0) await pause()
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
