/**
 * Performs one request of `kobe node maintain` or `kobe node retire`: it takes the lock, makes the plan, has it confirmed,
 * drives the operation and cleans up. It keeps no state outside of its arguments.
 */

import { scryptSync } from 'node:crypto'
import { addAbortListener } from 'node:events'
import type { Node } from '../api/builtin/node.ts'
import { parseDuration } from '../api/duration.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { errorMessage } from '../base/error-message.ts'
import { someOf } from '../base/some-of.ts'
import { joinDigest } from '../core/maintain/command/command-digest.ts'
import { ownNodesOf, untouchableNodes, valuesOf } from '../core/maintain/command/targets.ts'
import { predecessorOf } from '../core/maintain/end/hand-over.ts'
import { type MaintainRequest, RunError } from '../core/maintain/maintain-request.ts'
import { withPart } from '../core/maintain/record/parts.ts'
import { isFinished, type RunRecord, roomOf } from '../core/maintain/record/record.ts'
import { completePlan, sizeRefusal, withLateReboots, withResumeOutlook } from '../core/maintain/start/complete-plan.ts'
import { refuseEarlierSuspects } from '../core/maintain/start/earlier-suspects.ts'
import { aheadOf, changeOfRequest } from '../core/maintain/start/going-ahead.ts'
import { blockedNodes, plannedNodes, withBlockedNodes } from '../core/maintain/start/next-night.ts'
import { type Circumstances, newIdentity, newRecord, recordToResume, saltOf } from '../core/maintain/start/prepare.ts'
import { suspectsToRepair, withChangedRetried } from '../core/maintain/start/repair.ts'
import { RUN_RIGHTS } from '../core/maintain/start/rights.ts'
import type { RolloutPlan } from '../core/nodes/state/cluster-insight.ts'
import { isLoginError, loginFixOf } from '../kube/client/connection.ts'
import { isKubeError } from '../kube/errors.ts'
import { randomHex } from '../operator/random-hex.ts'
import { abortRun } from './abort.ts'
import { askOnlyIf, requirePlaysFor } from './ask-nodes.ts'
import type { Caller, Outcome, RunCluster } from './caller.ts'
import { type Choice, chooseNodes } from './choose-nodes.ts'
import { claim, requireAccepted } from './claim.ts'
import { dryRunClient } from './dry-run-client.ts'
import { endRun, endWithoutOperation } from './end-run.ts'
import { findRun, requireWorkersToSkip } from './find-run.ts'
import { followRun, type Run, troubleLog } from './follow-run.ts'
import { removeHandOver } from './hand-over.ts'
import { listNodesFor } from './history-store.ts'
import { hasTraces, withRecordedDevices } from './node-marks.ts'
import { OperationRunner } from './operation-runner.ts'
import { endEarly, notifierOf, publish } from './publish.ts'
import { GRANT_RIGHTS, newPart, requirePlaceholders, requireRights } from './require-rights.ts'
import { refuseRejected } from './rounds/mark-store.ts'
import { RunChecks } from './run-checks.ts'
import { RunLock } from './run-lock.ts'
import { type FoundRuns, RunStore } from './run-store.ts'
import { endOfWork, haltOf, roundStartOf, type Session } from './session.ts'

/** @throws KubeError if a request fails before the run has begun, and whatever a callback throws. */
export async function performRun(request: MaintainRequest, cluster: RunCluster, caller: Caller): Promise<Outcome> {
  const lock = new RunLock(cluster.client, caller.identity, cluster.clock)
  // A cancellation closes the connection only if the lock was never taken. A process that has taken the lock needs the connection to clean up.
  const closer = addAbortListener(caller.cancel, () => lock.wasAcquired || cluster.client.close())
  const known = { id: caller.virtual?.id ?? `${request.verb}-${randomHex(4)}`, request, cluster, caller, lock }
  const session = { ...known, notifier: await notifierOf(known) }
  try {
    await requireRights(session, RUN_RIGHTS)
    const end = await endOfWork(session)
    const { request: resolved, ...found } = await findRun(session)
    if (request.mode === 'abort') return await publish(session, await abortRun(session, found.stored))
    return await planAndRun({ ...session, ...end, request: withChangedRetried(resolved, found.stored?.record) }, found)
  } catch (error) {
    return await endBeforeStart(session, !lock.wasAcquired && caller.cancel.aborted ? caller.cancel.reason : error)
  } finally {
    closer[Symbol.dispose]()
    await lock.release().catch((error) => caller.say('Warning', `the lock is left to expire: ${errorMessage(error)}`))
  }
}

async function endBeforeStart(session: Session, error: unknown): Promise<Outcome> {
  const cause = causeOf(session, error)
  const outcome = cause && (await publish(session, await endEarly(session, cause)))
  if (outcome && cause === error) return outcome
  throw error
}

/** Returns why the run has not begun. A round tries a failed request again, and tells of its own cancellation. */
function causeOf({ request, caller, cluster: { context, server } }: Session, error: unknown): RunError | undefined {
  if (error === caller.cancel.reason)
    return request.inRound ? undefined : new RunError('Interrupted', 'the run was interrupted before it began', {})
  if (error instanceof RunError) return error
  if (!isKubeError(error)) return undefined
  const message = `cannot use the cluster of context ${context} at ${server}`
  const fix = isKubeError(error, 'Forbidden') ? GRANT_RIGHTS : isLoginError(error) && loginFixOf(error)
  if (fix) return new RunError('Denied', message, { fix })
  return request.inRound ? undefined : new RunError('Lost', message, { fix: 'check the connection' })
}

/** The arguments and the scripts may contain a secret, so their digest is salted, slow to compute, and too short to identify a long secret. */
export function digestOf(
  { command, scripts }: MaintainRequest,
  { virtual }: Pick<Caller, 'virtual'>,
  salt: string,
): string {
  const slowly = (text: string): string =>
    virtual?.digestOf(text, salt) ?? scryptSync(text, salt, 4, { N: 2 ** 16, maxmem: 2 ** 27 }).toString('hex')
  return joinDigest(
    slowly(JSON.stringify(command)),
    scripts && (scripts.files.length > 0 ? slowly(scripts.content) : ''),
  )
}

function circumstancesOf({ id, request, cluster, caller }: Session, nodes: readonly Node[]): Circumstances {
  // A round has computed the digest already, which takes 64 MiB and would stall its other runs.
  const digestFor = (salt: string): string => request.inRound?.round.digest ?? digestOf(request, caller, salt)
  return { id, digestFor, nodes, now: cluster.clock.now() }
}

async function startRunner(
  run: Session & Pick<Run, 'store' | 'checks' | 'log'>,
  nodes: readonly Node[],
): Promise<OperationRunner> {
  const { request, cluster, caller, store, lock } = run
  const timeoutMs = parseDuration(store.record.options.commandTimeout) ?? 0
  const call = { command: request.command, timeoutMs, signal: caller.kill, roundStart: roundStartOf(request) }
  const mayStillBegin = (): readonly string[] | undefined => {
    const halt = haltOf(run)
    return halt && (halt.spares ?? [])
  }
  const runner = await OperationRunner.start({
    ...run,
    ...cluster,
    hold: caller.hold,
    say: caller.say,
    target: request.isDryRun ? dryRunClient(cluster.client) : cluster.client,
    startHost: caller.virtual?.startHost ?? caller.startHost,
    leftOut: untouchableNodes(nodes, await caller.surroundings()),
    retried: request.retry,
    isUnattended: request.isScheduled && !request.isDryRun,
    mayStillBegin,
    // The run may also be halted between the planner's decision and the start of the command.
    run: async (node, storeOutcome) =>
      mayStillBegin()?.includes(node.metadata.name) === false
        ? 'NotStarted'
        : await caller.runCommand({ ...call, storeOutcome, values: valuesOf(node, request.verb === 'retire') }),
  })
  lock.reconnect = () => {
    cluster.client.disconnect()
    return runner.relist()
  }
  return runner
}

function recordOf(session: Session, { stored, overtaken }: FoundRuns, nodes: readonly Node[]): RunRecord {
  const { request } = session
  const circumstances = circumstancesOf(session, nodes)
  if (request.mode !== 'start') return recordToResume(request, stored, circumstances)
  const record = newRecord(request, stored, circumstances)
  return overtaken?.record ? aheadOf(record, overtaken.record, nodes, circumstances.now) : record
}

function withRepairs(session: Session, record: RunRecord | undefined, nodes: readonly Node[]): Session {
  const { request, caller } = session
  const { digestFor } = circumstancesOf(session, nodes)
  const options = { ...record?.options, ...request.options }
  const suspects = suspectsToRepair(request, record, nodes, (run) => digestFor(saltOf(options, run)))
  if (suspects.length === 0) return session
  caller.say('Info', `The command has changed since it broke ${someOf(suspects)}, so it runs there first.`)
  return { ...session, request: { ...request, retry: [...request.retry, ...suspects] } }
}

async function planAndRun(asked: Session, found: FoundRuns): Promise<Outcome> {
  const { caller, cluster, lock } = asked
  const { stored } = found
  const nodes = await listNodesFor(cluster.client, changeOfRequest(asked.request), (text) =>
    caller.say('Warning', text),
  )
  requireWorkersToSkip(asked, stored, nodes)
  const ownNodes = ownNodesOf(nodes, await caller.surroundings())
  const predecessor = caller.handsOver ? predecessorOf(nodes, cluster.clock.now()) : undefined
  const session = withRepairs({ ...asked, ownNodes, predecessor }, stored?.record, nodes)
  await removeHandOver(session, nodes)
  const { request } = session
  const record = recordOf(session, found, nodes)
  // Only a node that a person has named gets a rejected command.
  await refuseRejected(asked, record)
  const now = cluster.clock.now()
  requireAccepted({ refused: sizeRefusal({ request, record, nodes, now }) }, nodes, now)
  await requirePlaceholders(session, roomOf(record.options))
  const store = new RunStore(cluster.client, lock, record, found)
  const checks = new RunChecks(session, record.options)
  const log = caller.virtual?.log ?? troubleLog(session)
  const runner = await startRunner({ ...session, store, checks, log }, nodes)
  try {
    const chosen = await makePlan({ ...session, ...found, runner, store }, nodes)
    const { skipped } = chosen
    const plan = withLateReboots(chosen.plan, record.options.reboots ? undefined : stored, nodes)
    await caller.showPlan({ plan: await planToShow(request, plan, checks), skipped }, store.record, runner.cluster)
    if (needsHealthyService(request, chosen)) await checks.requireHealthyService()
    if (request.isDryRun) return { refusesPlan: plan.refused !== undefined }
    requireAccepted(plan, nodes, cluster.clock.now())
    store.record = withBlockedNodes(withPart(store.record, await newPart(session)), plan)
    if (hasNothingToStart(request, plan))
      return await publish(session, await endWithoutOperation({ ...session, runner }, store.record, chosen, nodes))
    await claim({ ...session, ...found, store, checks, runner }, plan, nodes)
    const finishedBefore = new Set(store.record.nodes?.filter((name) => isFinished(store.record.commands.get(name))))
    const run = { ...session, runner, store, log, skipped, checks, blocked: blockedNodes(plan), finishedBefore }
    return await publish(session, await endRun(run, await followRun(run, plan)))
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
async function makePlan(
  run: Session & FoundRuns & Pick<Run, 'runner' | 'store'>,
  nodes: readonly Node[],
): Promise<Choice> {
  const { caller, request, runner, store } = run
  const { onlyIf, isNextNight, inRound } = request
  const choice = await chooseNodes({
    runner,
    store,
    nodes: await withRecordedDevices(run.cluster.client, store.record, nodes),
    ask: onlyIf && ((asked) => askOnlyIf(run, onlyIf, asked)),
    repeats: (name) => (request.retriesChanged && request.mode === 'start') || !!inRound?.repeats?.includes(name),
    mustRenew: inRound?.choosesNodes === true,
    renew:
      isNextNight && inRound?.choosesNodes !== false
        ? () => newIdentity(store.record.options, circumstancesOf(run, nodes))
        : undefined,
    signal: caller.cancel,
  })
  if (choice.plan.refused === undefined) refuseEarlierSuspects(request, store.record, nodes)
  if (choice.isRenewed)
    caller.say('Info', 'Starting anew with the nodes that need work now, and with those that are unfinished.')
  const plan = completePlan({
    plan: choice.plan,
    request,
    record: store.record,
    nodes,
    traced: nodes.filter(hasTraces),
    overtaken: run.overtaken?.record,
    now: run.cluster.clock.now(),
  })
  const planned = new Set(plannedNodes(plan))
  if (plan.refused === undefined)
    await requirePlaysFor(
      run,
      nodes.filter(({ metadata }) => planned.has(metadata.name)),
    )
  return { ...choice, plan }
}

/** A run that cannot empty its only node is stored all the same, so that it can be resumed with --assume-done. */
const hasNothingToStart = ({ mode }: MaintainRequest, { totalNodes, leftOut }: RolloutPlan): boolean =>
  mode === 'start' && totalNodes === 0 && !leftOut.some(({ reason }) => reason === NodeReason.NodeNotEmpty)
