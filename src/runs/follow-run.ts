/** Drives a run until its operation has ended, and reacts to a cancellation and to the loss of its lock or API server. */

import { formatDuration } from '../api/duration.ts'
import type { NodeCause } from '../api/node-outcomes.ts'
import type { NodeOperationStatus } from '../api/v1alpha1/node-operation.ts'
import { errorMessage } from '../base/error-message.ts'
import type { RunRecord } from '../core/maintain/record/record.ts'
import { MAX_OUTAGE_MS } from '../core/maintain/record/run-life.ts'
import type { RolloutPlan } from '../core/nodes/state/cluster-insight.ts'
import { hasEnded, reasonOf } from '../core/nodes/state/operation.ts'
import { nodeTimeoutMs } from '../core/nodes/state/run-facts.ts'
import { isKubeError } from '../kube/errors.ts'
import { type Log, silentLog } from '../kube/log.ts'
import type { OperationRunner } from './operation-runner.ts'
import type { RunChecks } from './run-checks.ts'
import type { RunStore } from './run-store.ts'
import type { Session } from './session.ts'

export interface Run extends Session {
  readonly runner: OperationRunner
  readonly store: RunStore
  readonly log: Log
  readonly checks: RunChecks
  readonly skipped: readonly NodeCause[]
  /** The nodes that the plan has found blocked. */
  readonly blocked: readonly string[]
  readonly finishedBefore: ReadonlySet<string>
}

export interface Ended extends NodeOperationStatus {
  readonly reason: string | undefined
  /** The operation's last message before the run's time ended. */
  readonly lastState: string | undefined
}

const TICK_MS = 250
/** Each poll reads every node, so a large run polls less often. With 2,000 nodes, it does so once a second. */
const NODES_PER_MS = 2

const tickOf = ({ nodes = [] }: RunRecord): number => Math.max(TICK_MS, nodes.length / NODES_PER_MS)

/**
 * Returns a logger that reports each distinct error of the controller once. It reports nothing while the lock is not
 * held. It also skips conflicts, expired watches, and connection or authentication errors, because an outage is
 * reported as a whole.
 */
export function troubleLog({ caller, lock }: Session): Log {
  const told = new Set<string>()
  const tell = (fields: object, message: string): void => {
    if (
      !('err' in fields) ||
      !lock.isHeld ||
      isKubeError(fields.err, 'Conflict', 'Unreachable', 'Unauthorized', 'Gone')
    )
      return
    const line = `${message}: ${errorMessage(fields.err)}`
    if (!told.has(line)) caller.say('Warning', line)
    told.add(line)
  }
  const log: Log = { ...silentLog, warn: tell, error: tell, child: () => log }
  return log
}

/**
 * Returns a function to be polled during the run. That function says when the lock lapses or is regained, and
 * returns true when the run has to give up.
 */
function watchLock({ caller, cluster: { clock }, lock, runner }: Run): () => boolean {
  const patienceMs = Math.min(MAX_OUTAGE_MS, nodeTimeoutMs(runner.cluster))
  let lapsedAt: number | undefined
  const say = (text: string): void => caller.say('Outage', text)
  return () => {
    if (lock.isHeld) {
      if (lapsedAt !== undefined) say('connected again; listing the cluster anew')
      lapsedAt = undefined
      return false
    }
    if (lapsedAt === undefined)
      say(
        `the lock cannot be renewed, so nothing more starts; trying for ${formatDuration(patienceMs)}: ${lock.trouble}`,
      )
    lapsedAt ??= clock.monotonic()
    return !runner.provider.isBusy() && (caller.cancel.aborted || clock.monotonic() - lapsedAt >= patienceMs)
  }
}

async function keepPolling(
  { runner, log, caller, store, cluster: { clock } }: Run,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await runner.poll().catch((err: unknown) => log.warn({ err }, 'trying again'))
    await clock.after(caller.virtual?.tickMs ?? tickOf(store.record), signal)
  }
}

async function windDown({ caller, cluster, runner, lock }: Run, polling: Promise<void>): Promise<void> {
  const { clock } = cluster
  if (lock.lost !== undefined)
    caller.say('Warning', `the run starts nothing more, and lets its commands finish: ${lock.lost}`)
  const halted = Promise.all([runner.halt(), polling])
  // If the lock is lost while the runner halts, pending requests are aborted. Nothing may be written without the lock,
  // so their answers are not needed.
  while (!(await Promise.race([halted, clock.after(TICK_MS)]))) if (!lock.isHeld) cluster.client.close()
  while (runner.provider.isBusy()) await clock.after(TICK_MS)
}

/**
 * Starts the run, and follows it until none of the user's commands is running any more. Returns the operation's status if
 * it has ended, and undefined if it was cut short.
 */
export async function followRun(run: Run, plan: RolloutPlan): Promise<Ended | undefined> {
  const { caller, cluster, runner, lock, store, notifier } = run
  const follower = caller.follow(store.record, plan, (node) => runner.hasRebooted(node))
  const mustGiveUp = watchLock(run)
  const stopped = new AbortController()
  let lastNote = ''
  let lastState: string | undefined
  await runner.begin(plan, (_about, { type, reason, message }) => {
    // A repeated message is shown once, because the failure of a node is reported again as the failure of the operation.
    if (message !== lastNote) follower.note({ reason, message, level: type === 'Warning' ? type : 'Info' })
    lastNote = message
  })
  const polling = keepPolling(run, stopped.signal)
  const show = (): void => {
    const { operation } = runner
    if (operation === undefined) return
    // The end is reported after the cleanup, which may still fail.
    if (!hasEnded(operation)) notifier.observe(operation)
    follower.operation(operation, store.record)
    if (cluster.clock.now() < (run.until ?? 0)) lastState = operation.status?.message
  }
  while (!runner.isOver && !caller.kill.aborted && !lock.lost && !mustGiveUp()) {
    if (caller.cancel.aborted && !runner.operation?.spec.cancel) await runner.cancel()
    await cluster.clock.after(caller.virtual?.tickMs ?? tickOf(store.record) / 5)
    show()
  }
  stopped.abort()
  await windDown(run, polling)
  show()
  const { operation, isOver } = runner
  await follower.done(isOver)
  return isOver && operation ? { ...operation.status, reason: reasonOf(operation), lastState } : undefined
}
