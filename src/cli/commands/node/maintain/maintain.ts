/** Implements `kobe node maintain` and `kobe node retire`. It connects a run to the terminal, the signals and the programs of this machine. */

import { hostname } from 'node:os'
import { processEnv } from '../../../../config.ts'
import { clientsWith } from '../../../../operator/connect-cluster.ts'
import { randomHex } from '../../../../operator/random-hex.ts'
import type { Caller } from '../../../../runs/caller.ts'
import { clusterId, clusterNameOf } from '../../../../runs/publish.ts'
import { GRANT_RIGHTS } from '../../../../runs/require-rights.ts'
import type { Connection } from '../../../../runs/rounds/round-caller.ts'
import { performRun } from '../../../../runs/run.ts'
import { type CommandContext, type CommandInput, listOption } from '../../../define-command.ts'
import { clusterError, connectUserCluster, describeCluster, virtualWorldOf } from '../../../host/user-cluster.ts'
import { requireYes } from '../../../terminal/choose.ts'
import { clockTime } from '../../../terminal/live/elapsed.ts'
import { causeText } from '../../../terminal/live/watch-operation.ts'
import { type ExitCode, usageError } from '../../../user-error.ts'
import { clusterChoice, defaultKubeconfigs } from '../kubeconfig-options.ts'
import { CommandCluster } from './command-cluster.ts'
import { captureCommand, requireProgram, runNodeCommand } from './node-command.ts'
import { readReceivers } from './notify.ts'
import { requireReportFile, writeReport } from './report-file.ts'
import { parseRetirement, type TypedRequest } from './request.ts'
import { printOutcome } from './run-result.ts'
import { questionOf, questionOfAbort, showPlan, warnWithoutPlaceholder } from './show-plan.ts'
import { followerOf } from './show-progress.ts'
import { readSurroundings } from './surroundings.ts'
import { isText, type Terminal } from './terminal.ts'
import { parseUntil } from './until-option.ts'
import { exitWith } from './way-out.ts'

export const retire = async (context: CommandContext, input: CommandInput): Promise<ExitCode> =>
  await runRequest(context, input, parseRetirement(input))

/** Refuses what would otherwise fail only after a node is drained, and returns the receivers. */
export function prepareRequest(
  { cwd }: CommandContext,
  input: CommandInput,
  request: TypedRequest,
): Caller['receivers'] {
  const { command, onlyIf = [], checks, file } = request
  for (const words of [command, onlyIf, ...checks.map((check) => check.command)])
    requireProgram(words, file?.folder ?? cwd)
  requireReportFile(request, cwd)
  return readReceivers(listOption(input, 'notify'), cwd)
}

/** Connects to the cluster that `input` chooses, and the terminal of `context` to a run there. */
export async function connect(
  context: CommandContext,
  input: CommandInput,
  request: TypedRequest,
  receivers: Caller['receivers'],
): Promise<Connection & { readonly terminal: Terminal }> {
  const closing = new AbortController()
  const close = (): void => closing.abort()
  const choice = clusterChoice(context, input)
  const cluster = connectUserCluster({ ...context, signal: closing.signal }, choice)
  // In a pod, `{context}` is the cluster's name, because every pod would otherwise have the same.
  const name = cluster.credentials.inCluster
    ? clusterNameOf(request, cluster, await clusterId(cluster))
    : cluster.context
  const files = { ofRun: choice.files, ofCaller: defaultKubeconfigs(context) }
  const commandCluster = new CommandCluster({ ...cluster, context: name }, files, processEnv())
  const terminal = { context, request, cluster, commandCluster, kill: new AbortController() }
  const caller = { ...callerAt(terminal), receivers }
  return {
    terminal,
    clusterOptions: request.clusterOptions,
    cluster: { ...cluster, client: { ...cluster.client, close }, clientAt: clientsWith(cluster.credentials) },
    caller: virtualWorldOf(context)?.callerOf(caller, cluster) ?? caller,
    close() {
      close()
      commandCluster.close()
    },
  }
}

export async function runRequest(
  context: CommandContext,
  input: CommandInput,
  request: TypedRequest,
  receivers = prepareRequest(context, input, request),
): Promise<ExitCode> {
  const { terminal, cluster, caller, close } = await connect(context, input, request, receivers)
  caller.say('Info', describeCluster(terminal.cluster))
  try {
    const outcome = await performRun(request, cluster, caller)
    const signal = caller.kill.aborted ? caller.kill : context.signal
    return exitWith(outcome, { context: { ...context, signal }, request })
  } catch (error) {
    throw clusterError(terminal.cluster, error, GRANT_RIGHTS)
  } finally {
    close()
  }
}

export async function confirm(context: CommandContext, { given }: TypedRequest, question: string): Promise<void> {
  if (given.yes) return
  if (context.ask === undefined)
    throw usageError('nothing was changed, because there is no terminal to ask on', 'add --yes, before any `--`')
  await requireYes(context, question)
}

function callerAt(terminal: Terminal): Omit<Caller, 'receivers'> {
  const { context, request, cluster, commandCluster } = terminal
  const { output, format } = context
  const { clock } = cluster
  const ofCommands = { ...context, cwd: request.file?.folder ?? context.cwd }
  const printers: Record<Parameters<Caller['say']>[0], (text: string) => unknown> = {
    Info: (text) => isText(context) && output.line(text),
    Step: (text) => isText(context) && output.hint(text),
    Wait: (text) => output.hint(text),
    Warning: (text) => output.note(`kobe: ${text}`),
    Outage: (text) => output.note(`kobe: ${clockTime(clock.now(), clock.now())} ${text}`),
  }
  return {
    identity: `process ${process.pid} on ${hostname()} (${randomHex(4)})`,
    host: hostname(),
    handsOver: context.env.handsOver,
    cancel: context.signal,
    kill: terminal.kill.signal,
    editedScript: request.scripts?.edited,
    until: () => parseUntil(request.given.until, clock.fromLocal(request.givenAt)),
    surroundings: () => readSurroundings(context.env, cluster.server),
    say: (kind, text) => printers[kind](text),
    async showPlan(choice, ...rest) {
      // A file that cannot be written must refuse the run before a node is drained.
      if (request.command.length > 0) commandCluster.open(request.command).close()
      request.requireRunnable?.(choice.plan)
      await showPlan(terminal, choice, ...rest)
      warnWithoutPlaceholder(terminal)
    },
    showCheck(text, event) {
      if (format === 'json') output.event({ event: 'check', ...event })
      else (isText(context) ? output.line : output.note)(text)
    },
    confirm: (what) =>
      confirm(
        context,
        request,
        'plan' in what ? questionOf(terminal, what.plan) : questionOfAbort(terminal, what.givenBack),
      ),
    runCommand: async (call) =>
      call.command.length === 0 ? 0 : await runNodeCommand(ofCommands, { ...call, cluster: commandCluster }),
    capture: (call, mergesStreams) => captureCommand(ofCommands, { ...call, cluster: commandCluster }, mergesStreams),
    follow: followerOf(terminal),
    causeOf: (ended) => causeText(context, ended),
    keepReport: (conclusion, run) => writeReport(terminal, conclusion, run),
    showOutcome: (outcome) => printOutcome(terminal, outcome),
  }
}
