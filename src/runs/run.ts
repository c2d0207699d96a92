/**
 * Performs one request of `kobe node maintain` or `kobe node retire`: it takes the lock, makes the plan, has it confirmed,
 * drives the operation and cleans up. It keeps no state outside of its arguments.
 */

import { scryptSync } from 'node:crypto'
import { addAbortListener } from 'node:events'
import type { Node } from '../api/builtin/node.ts'
import { parseDuration } from '../api/duration.ts'
import { hasReadyCondition } from '../api/node-facts.ts'
import { formatTimestamp } from '../api/timestamp.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { errorMessage } from '../base/error-message.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { outdatedNodes } from '../core/maintain/changed-command.ts'
import { completePlan, withLateReboots, withResumeOutlook } from '../core/maintain/complete-plan.ts'
import { refuseEarlierSuspects } from '../core/maintain/earlier-suspects.ts'
import { type MaintainRequest, RunError, refusal } from '../core/maintain/maintain-request.ts'
import { blockedNodes, plannedNodes } from '../core/maintain/next-night.ts'
import { nodesByName } from '../core/maintain/node-changes.ts'
import { withPart } from '../core/maintain/parts.ts'
import type { Circumstances } from '../core/maintain/prepare.ts'
import { newIdentity, newRecord, recordToResume, refuseUnfinished } from '../core/maintain/prepare.ts'
import type { RunPart } from '../core/maintain/record.ts'
import { isFinished, roomOf } from '../core/maintain/record.ts'
import { withChangedRetried } from '../core/maintain/repair.ts'
import { RUN_RIGHTS } from '../core/maintain/rights.ts'
import { untouchableNodes, valuesOf } from '../core/maintain/targets.ts'
import type { LeftOutNode } from '../core/maintain/verdict.ts'
import type { RolloutPlan } from '../core/nodes/state/cluster-insight.ts'
import { isLoginError, LOG_IN } from '../kube/client/connection.ts'
import { isKubeError } from '../kube/errors.ts'
import { randomHex } from '../operator/random-hex.ts'
import { type Abort, abortRun } from './abort.ts'
import { askOnlyIf, requirePlaysFor } from './ask-nodes.ts'
import type { Caller, Ending, RunCluster } from './caller.ts'
import { type Choice, chooseNodes } from './choose-nodes.ts'
import { endRun } from './end-run.ts'
import { findRun } from './find-run.ts'
import type { Run } from './follow-run.ts'
import { followRun, troubleLog } from './follow-run.ts'
import { leftOutError, openNodes, requireWorkersToSkip, waitingNodes } from './left-out.ts'
import { hasTraces, listNodes, reopenNodes } from './node-marks.ts'
import { createNotifier, notifyOfEnd } from './notify.ts'
import { OperationRunner } from './operation-runner.ts'
import { askUser, GRANT_RIGHTS, requirePlaceholders, requireRights } from './require-rights.ts'
import { RunChecks } from './run-checks.ts'
import { RunLock } from './run-lock.ts'
import type { FailedReceiver } from './run-notifier.ts'
import { RunStore, readRun, type StoredRun } from './run-store.ts'
import { endOfWork, refuseFrozen, type Session, takeLock } from './session.ts'

/** What has become of a request. It has neither `abort` nor `ending` if no node was touched. */
export interface Outcome {
  readonly abort?: Abort
  readonly ending?: Ending
  /** The receivers that have missed an event. */
  readonly undelivered?: readonly FailedReceiver[]
  /** Set if a dry run has found that the run would be refused. */
  readonly refusesPlan?: boolean
  readonly error?: RunError | undefined
}

/** @throws KubeError if a request fails before the run has begun, and whatever a callback throws. */
export async function performRun(request: MaintainRequest, cluster: RunCluster, caller: Caller): Promise<Outcome> {
  const lock = new RunLock(cluster.client, caller.identity, cluster.clock)
  // A cancellation closes the connection only if the lock was never taken. A process that has taken the lock needs the connection to clean up.
  const closer = addAbortListener(caller.cancel, () => lock.wasAcquired || cluster.client.close())
  const session = { request, cluster, caller, lock, notifier: await createNotifier(request, cluster, caller) }
  let left: LeftOutNode[] = []
  try {
    await requireRights(session, RUN_RIGHTS)
    const end = endOfWork(session)
    const [resolved, stored] = await findRun(session)
    left = waitingNodes(stored?.record)
    if (request.mode === 'abort') return { abort: await abortRun(session, stored) }
    return await planAndRun({ ...session, ...end, request: withChangedRetried(resolved, stored?.record) }, stored)
  } catch (error) {
    if (!lock.wasAcquired) caller.cancel.throwIfAborted()
    const refused = refusalOf(cluster, error)
    if (refused) await notifyOfEnd(session, { error: refused, finished: [], left })
    if (error instanceof RunError) return { error }
    throw error
  } finally {
    closer[Symbol.dispose]()
    await lock.release().catch((error) => caller.say('Warning', `the lock is left to expire: ${errorMessage(error)}`))
  }
}

/** Returns what the receivers are told, if the error has kept the run from starting and only a person can change that. */
function refusalOf({ context, server }: RunCluster, error: unknown): RunError | undefined {
  if (error instanceof RunError) return ['Refused', 'Denied'].includes(error.kind) ? error : undefined
  const fix = isKubeError(error, 'Forbidden') ? GRANT_RIGHTS : isLoginError(error) && LOG_IN
  return fix ? new RunError('Denied', `cannot use the cluster of context ${context} at ${server}`, { fix }) : undefined
}

function circumstancesOf({ request, cluster, caller }: Session, nodes: readonly Node[]): Circumstances {
  // The arguments may contain a secret, so their digest is salted, slow to compute, and too short to identify a long secret.
  const digestFor = (id: string): string =>
    scryptSync(JSON.stringify(request.command), id, 4, { N: 2 ** 16, maxmem: 2 ** 27 }).toString('hex')
  return { id: `${request.verb}-${randomHex(4)}`, digestFor, ...caller.virtual, nodes, now: cluster.clock.now() }
}

async function startRunner(
  run: Session & Pick<Run, 'store' | 'checks' | 'log'>,
  nodes: readonly Node[],
): Promise<OperationRunner> {
  const { request, cluster, caller, store, lock } = run
  const timeoutMs = parseDuration(store.record.options.commandTimeout) ?? 0
  const call = { command: request.command, timeoutMs, signal: caller.kill }
  const runner = await OperationRunner.start({
    ...run,
    ...cluster,
    target: cluster.client,
    startHost: caller.virtual?.startHost,
    leftOut: untouchableNodes(nodes, await caller.surroundings()),
    retried: request.retry,
    run: (node, storeOutcome) =>
      caller.runCommand({ ...call, storeOutcome, values: valuesOf(node, request.verb === 'retire') }),
  })
  lock.reconnect = () => {
    cluster.client.disconnect()
    return runner.relist()
  }
  return runner
}

async function planAndRun(session: Session, stored: StoredRun | undefined): Promise<Outcome> {
  const { caller, request, cluster, lock } = session
  const nodes = await listNodes(cluster.client)
  requireWorkersToSkip(session, stored, nodes)
  const record = (request.mode === 'start' ? newRecord : recordToResume)(
    request,
    stored,
    circumstancesOf(session, nodes),
  )
  await requirePlaceholders(session, roomOf(record.options))
  const store = new RunStore(cluster.client, lock, record, stored)
  const checks = new RunChecks(session, record.options)
  const log = caller.virtual?.log ?? troubleLog(session)
  const runner = await startRunner({ ...session, store, checks, log }, nodes)
  try {
    const chosen = await makePlan({ ...session, runner, store }, nodes)
    const { skipped } = chosen
    const plan = withLateReboots(chosen.plan, record.options.reboots ? undefined : stored, nodes)
    await caller.showPlan({ plan: await planToShow(request, plan, checks), skipped }, store.record, runner.cluster)
    if (needsHealthyService(request, chosen)) await checks.requireHealthyService()
    if (request.isDryRun) return { refusesPlan: plan.refused !== undefined }
    requireAccepted(plan)
    if (hasNothingToStart(request, plan)) return await endWithoutOperation(session, plan, nodes)
    store.record = withPart(store.record, await newPart(session))
    await claim({ ...session, store, checks }, plan, nodes)
    const finishedBefore = new Set(store.record.nodes?.filter((name) => isFinished(store.record.commands.get(name))))
    const run = {
      ...session,
      runner,
      store,
      log,
      skipped,
      checks,
      blocked: blockedNodes(plan),
      finishedBefore,
    }
    const ending = await endRun(run, await followRun(run, plan))
    caller.keepReport(ending)
    return { ending, ...(await notifyOfEnd(run, ending)) }
  } finally {
    await runner.close()
    await checks.ended()
  }
}

/** Returns the part of the run that this process is about to begin. */
async function newPart({ cluster, caller, request }: Session): Promise<RunPart> {
  return omitUndefined<RunPart>({
    startedAt: formatTimestamp(cluster.clock.now()),
    user: await askUser(cluster, caller.cancel),
    host: caller.host,
    reason: request.options.reason,
    overrides: request.overrideWords.length > 0 ? request.overrideWords : undefined,
  })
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
async function makePlan(run: Session & Pick<Run, 'runner' | 'store'>, nodes: readonly Node[]): Promise<Choice> {
  const { caller, request, runner, store } = run
  const { onlyIf, isNextNight } = request
  const choice = await chooseNodes({
    runner,
    store,
    nodes,
    ask: onlyIf && ((asked) => askOnlyIf(run, onlyIf, asked)),
    renew: isNextNight ? () => newIdentity(store.record.options, circumstancesOf(run, nodes)) : undefined,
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
  })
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

/** A run that cannot empty its only node is stored all the same, so that it can be resumed with --assume-done. */
const hasNothingToStart = ({ mode }: MaintainRequest, { totalNodes, leftOut }: RolloutPlan): boolean =>
  mode === 'start' && totalNodes === 0 && !leftOut.some(({ reason }) => reason === NodeReason.NodeNotEmpty)

function endWithoutOperation(session: Session, { leftOut }: RolloutPlan, nodes: readonly Node[]): Promise<Outcome> {
  const left = openNodes(
    session,
    leftOut.map(({ node, ...why }) => ({ name: node, ...why })),
    nodes,
  )
  return notifyOfEnd(session, { error: leftOutError(session, left), finished: [], left })
}

/** Asks the user for confirmation, takes the cluster's lock, and stores the run's record. */
async function claim(
  session: Session & Pick<Run, 'store' | 'checks'>,
  plan: RolloutPlan,
  nodes: readonly Node[],
): Promise<void> {
  const { caller, request, cluster, store, checks } = session
  const isNew = request.mode === 'start'
  await caller.confirm({ plan })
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
  const fresh = await listNodes(cluster.client)
  requireAccepted(completePlan({ plan, request, record: store.record, nodes: fresh, traced: fresh.filter(hasTraces) }))
  caller.cancel.throwIfAborted()
  refuseFrozen(session.lock.requests)
  await store.save()
  await reopenNodes(cluster.client, [...request.retry, ...outdatedNodes(store.record)])
}
