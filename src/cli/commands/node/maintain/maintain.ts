/**
 * Implements `kobe node maintain` and `kobe node retire`. It connects to the cluster, makes the plan and asks for
 * confirmation; `follow-run.ts` then drives the run.
 */

import { hostname } from 'node:os'
import type { Node } from '../../../../api/builtin/node.ts'
import { parseDuration } from '../../../../api/duration.ts'
import { hasReadyCondition } from '../../../../api/node-facts.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { outdatedNodes } from '../../../../core/maintain/changed-command.ts'
import { optionOf } from '../../../../core/maintain/checks.ts'
import { blockedNodes } from '../../../../core/maintain/next-night.ts'
import { nodesByName } from '../../../../core/maintain/node-changes.ts'
import { withPart } from '../../../../core/maintain/parts.ts'
import { roomOf } from '../../../../core/maintain/record.ts'
import { RUN_RIGHTS } from '../../../../core/maintain/rights.ts'
import { untouchableNodes, valuesOf } from '../../../../core/maintain/targets.ts'
import type { RolloutPlan } from '../../../../core/nodes/state/cluster-insight.ts'
import { clientsWith } from '../../../../operator/connect-cluster.ts'
import { randomHex } from '../../../../operator/random-hex.ts'
import { type Choice, chooseNodes, plannedNodes } from '../../../../runs/choose-nodes.ts'
import { listNodes, reopenNodes } from '../../../../runs/node-marks.ts'
import { OperationRunner } from '../../../../runs/operation-runner.ts'
import { observePresence, RunLock } from '../../../../runs/run-lock.ts'
import { RunStore, readRun, type StoredRun } from '../../../../runs/run-store.ts'
import { type CommandContext, type CommandInput, listOption } from '../../../define-command.ts'
import { clusterError, connectUserCluster, describeCluster } from '../../../host/user-cluster.ts'
import { EXIT, type ExitCode, UserError } from '../../../user-error.ts'
import { clusterChoice, defaultKubeconfigs } from '../kubeconfig-options.ts'
import { abortRun } from './abort.ts'
import { askOnlyIf, requirePlaysFor, warnOfShellSyntax } from './ask-nodes.ts'
import { CommandCluster, type CommandSession } from './command-cluster.ts'
import { completePlan, withLateReboots, withResumeOutlook } from './complete-plan.ts'
import { refuseEarlierSuspects } from './earlier-suspects.ts'
import { endRun } from './end-run.ts'
import type { Run } from './follow-run.ts'
import { followRun, troubleLog } from './follow-run.ts'
import { leftOutError, requireWorkersToSkip } from './left-out.ts'
import { requireProgram, runNodeCommand } from './node-command.ts'
import { createNotifier, notifyOfEnd, readReceivers } from './notify.ts'
import {
  asScheduledResume,
  newIdentity,
  newRecord,
  otherProgramWarning,
  recordToResume,
  refuseOtherCommand,
  refuseUnfinished,
} from './prepare.ts'
import { newPart, requireReportFile } from './report-file.ts'
import { type MaintainRequest, parseRequest, parseRetirement } from './request.ts'
import { GRANT_RIGHTS, requirePlaceholders, requireRights } from './require-rights.ts'
import { RunChecks } from './run-checks.ts'
import {
  isText,
  onServerClock,
  refusal,
  refuseFrozen,
  refuseLiveRun,
  requireConsent,
  type Session,
  takeLock,
} from './session.ts'
import { questionOf, showPlan, warnWithoutPlaceholder } from './show-plan.ts'
import { readSurroundings } from './surroundings.ts'
import { withChangedRetried } from './way-out.ts'

export const maintain = async (context: CommandContext, input: CommandInput): Promise<ExitCode> =>
  await runRequest(context, input, parseRequest(input))

export const retire = async (context: CommandContext, input: CommandInput): Promise<ExitCode> =>
  await runRequest(context, input, parseRetirement(input))

export async function runRequest(
  context: CommandContext,
  input: CommandInput,
  request: MaintainRequest,
): Promise<ExitCode> {
  const { output, signal } = context
  requireProgram(request.command, context.cwd)
  requireProgram(request.onlyIf ?? [], context.cwd)
  for (const check of request.checks) {
    requireProgram(check.command, context.cwd)
    warnOfShellSyntax(context, optionOf(check), check.command)
  }
  requireReportFile(request, context.cwd)
  const receivers = readReceivers(listOption(input, 'notify'), context.cwd)
  const closing = new AbortController()
  const choice = clusterChoice(context, input)
  const cluster = connectUserCluster({ ...context, signal: closing.signal }, choice)
  const commandCluster = new CommandCluster(cluster, { ofRun: choice.files, ofCaller: defaultKubeconfigs(context) })
  const lock = new RunLock(cluster.client, `process ${process.pid} on ${hostname()} (${randomHex(4)})`, cluster.clock)
  // Ctrl-C closes the connection only if the lock was never taken. A process that has taken the lock needs the connection to clean up.
  signal.addEventListener('abort', () => lock.wasAcquired || closing.abort(), { once: true })
  if (isText(context)) output.line(describeCluster(cluster))
  const session = {
    context,
    request,
    cluster,
    lock,
    closing,
    notifier: await createNotifier(request, cluster, receivers),
  }
  try {
    await requireRights(session, RUN_RIGHTS)
    const [resolved, stored] = await findRun({ ...session, request: onServerClock(request, cluster) })
    if (request.mode === 'abort') return await abortRun(session, stored)
    return await planAndRun({ ...session, request: resolved, commandCluster }, stored)
  } catch (error) {
    if (!lock.wasAcquired) signal.throwIfAborted()
    const explained = clusterError(cluster, error, GRANT_RIGHTS)
    if (isRefusal(explained)) await notifyOfEnd(session, undefined, explained)
    throw explained
  } finally {
    await lock.release().catch((error) => output.note(`kobe: the lock is left to expire: ${errorMessage(error)}`))
    closing.abort()
    commandCluster.close()
  }
}

const isRefusal = (error: unknown): error is UserError =>
  error instanceof UserError && (error.exitCode === EXIT.refused || error.exitCode === EXIT.auth)

/** Refuses the request if another run is alive, or if runs are frozen. A request that may change the unfinished run takes the lock. */
async function requireFreeCluster(session: Session, changesRun: boolean): Promise<void> {
  const { request, cluster, context, lock } = session
  if (changesRun) await takeLock(session)
  const { clock } = cluster
  const presence = changesRun ? undefined : await observePresence(cluster.client, { clock, signal: context.signal })
  refuseLiveRun(presence?.live)
  if (request.mode !== 'abort') refuseFrozen((presence ?? lock).requests)
}

/** Reads the unfinished run, under the lock if the request may change it, and decides whether `--scheduled` continues it. */
async function findRun(session: Session): Promise<[MaintainRequest, StoredRun | undefined]> {
  const { request, cluster } = session
  const mayResume = request.mode === 'start' && request.isScheduled && (await readRun(cluster.client)) !== undefined
  await requireFreeCluster(session, (request.mode !== 'start' || mayResume) && !request.isDryRun)
  const stored = await readRun(cluster.client)
  refuseOtherCommand(request, stored)
  if (!mayResume || stored === undefined) return [request, stored]
  const resumed = asScheduledResume(request, stored)
  const { context } = session
  if (isText(context)) context.output.line(`Continuing the run that began at ${stored.record?.startedAt}.`)
  const warning = otherProgramWarning(request, stored)
  if (warning !== undefined) context.output.note(`kobe: warning: ${warning}`)
  return resumed
}

async function planAndRun(asked: CommandSession, stored: StoredRun | undefined): Promise<ExitCode> {
  const session = { ...asked, request: withChangedRetried(asked.request, stored?.record) }
  const { context, request, cluster, lock } = session
  const nodes = await listNodes(cluster.client)
  requireWorkersToSkip(session, stored, nodes)
  const { clock } = cluster
  const record = (request.mode === 'start' ? newRecord : recordToResume)(request, stored, nodes, clock.now())
  await requirePlaceholders(session, roomOf(record.options))
  const store = new RunStore(cluster.client, lock, record, stored)
  const checks = new RunChecks(session, record.options)
  const ending = new AbortController()
  const task = {
    command: request.command,
    cluster: session.commandCluster,
    timeoutMs: parseDuration(record.options.commandTimeout) ?? 0,
    signal: ending.signal,
  }
  const log = troubleLog(session)
  const runner = await OperationRunner.start({
    store,
    lock,
    clock,
    log,
    target: cluster.client,
    clientAt: clientsWith(cluster.credentials),
    leftOut: untouchableNodes(nodes, await readSurroundings(context.env, cluster.server)),
    until: request.until,
    retried: request.retry,
    checks,
    run: async (node, storeOutcome) =>
      task.command.length === 0
        ? 0
        : await runNodeCommand(context, { ...task, storeOutcome, values: valuesOf(node, request.verb === 'retire') }),
  })
  lock.reconnect = () => {
    cluster.client.disconnect()
    return runner.relist()
  }
  try {
    const chosen = await makePlan({ ...session, runner, store }, nodes)
    const { skipped } = chosen
    const plan = withLateReboots(chosen.plan, record.options.reboots ? undefined : stored, nodes)
    request.requireRunnable?.(plan)
    await showPlan(session, runner, { plan: await planToShow(request, plan, checks), skipped }, store.record)
    warnWithoutPlaceholder(session)
    if (needsHealthyService(request, chosen)) await checks.requireHealthyService()
    if (request.isDryRun) return plan.refused === undefined ? EXIT.ok : EXIT.refused
    store.record = withPart(store.record, await newPart(session))
    if (!(await claim({ ...session, store, checks }, plan, nodes))) return EXIT.ok
    const run = { ...session, runner, store, ending, log, skipped, checks, blocked: blockedNodes(plan) }
    return await endRun(run, await followRun(run, context.quiet ? [] : plan.notes))
  } finally {
    await runner.close()
    await checks.ended()
  }
}

/**
 * Returns true if the `--healthy-if` checks must pass before the run begins. A resume skips that, because it may have
 * to repair the very node that makes a check fail.
 */
const needsHealthyService = ({ mode }: MaintainRequest, { plan, isRenewed }: Choice): boolean =>
  (mode === 'start' || isRenewed === true) && plan.refused === undefined && plan.totalNodes > 0

async function planToShow(request: MaintainRequest, plan: RolloutPlan, checks: RunChecks): Promise<RolloutPlan> {
  const previewsResume = request.isDryRun && request.mode === 'resume' && plan.refused === undefined
  return previewsResume ? withResumeOutlook(plan, await checks.failuresNow()) : plan
}

/** Chooses the nodes, and returns the plan with the refusals and notes of the command line. */
async function makePlan(run: CommandSession & Pick<Run, 'runner' | 'store'>, nodes: readonly Node[]): Promise<Choice> {
  const { context, request, runner, store } = run
  const { onlyIf, isNextNight } = request
  // A file that cannot be written must refuse the run before a node is drained.
  if (request.command.length > 0) run.commandCluster.open(request.command)[Symbol.dispose]()
  const choice = await chooseNodes({
    runner,
    store,
    nodes,
    ask: onlyIf && ((asked) => askOnlyIf(run, onlyIf, asked)),
    renew: isNextNight ? () => newIdentity(request, store.record.options, run.cluster.clock.now()) : undefined,
    signal: context.signal,
  })
  if (choice.plan.refused === undefined) refuseEarlierSuspects(request, store.record, nodes)
  if (choice.isRenewed && isText(context))
    context.output.line('Starting anew with the nodes that need work now, and with those that are unfinished.')
  const plan = completePlan({ plan: choice.plan, request, record: store.record, nodes })
  const planned = new Set(plannedNodes(plan))
  if (plan.refused === undefined)
    await requirePlaysFor(
      run,
      nodes.filter(({ metadata }) => planned.has(metadata.name)),
    )
  return { ...choice, plan }
}

function requireAccepted({ refused }: RolloutPlan): void {
  if (refused !== undefined)
    throw refusal('the run is refused', refused.message, 'remove the cause, and try again; nothing was changed')
}

/** Asks the user for confirmation, takes the cluster's lock, and stores the run's record. Returns false if there is nothing to do. */
async function claim(
  session: Session & Pick<Run, 'store' | 'checks'>,
  plan: RolloutPlan,
  nodes: readonly Node[],
): Promise<boolean> {
  const { context, request, cluster, store, checks } = session
  const isNew = request.mode === 'start'
  requireAccepted(plan)
  // A run that cannot empty its only node is stored all the same, so that it can be resumed with --assume-done.
  if (isNew && plan.totalNodes === 0 && !plan.leftOut.some(({ reason }) => reason === NodeReason.NodeNotEmpty)) {
    const error = leftOutError(
      session,
      plan.leftOut.map(({ node, ...why }) => ({ name: node, ...why })),
      nodes,
    )
    if (error) throw error
    return false
  }
  await requireConsent(session, questionOf(session, plan))
  if (isNew) {
    // The per-node checks are tried on one Ready node, since a node that is down could not pass them. They may start a
    // pod, so this happens only after the user has confirmed.
    const byName = nodesByName(nodes)
    await checks.requireWorkingNodeChecks(
      plannedNodes(plan)
        .flatMap((name) => byName.get(name) ?? [])
        .find(hasReadyCondition),
    )
    await takeLock(session)
    refuseUnfinished(await readRun(cluster.client))
  }
  // The plan is checked again with fresh nodes, because a Kobe operator may have begun its own operation while the user was being asked.
  requireAccepted(completePlan({ plan, request, record: store.record, nodes: await listNodes(cluster.client) }))
  context.signal.throwIfAborted()
  refuseFrozen(session.lock.requests)
  await store.save()
  await reopenNodes(cluster.client, [...request.retry, ...outdatedNodes(store.record)])
  return true
}
