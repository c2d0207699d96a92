/** The state and helpers that starting, resuming and aborting a run of `kobe node maintain` or `retire` share. */

import type { Predecessor } from '../core/maintain/end/hand-over.ts'
import { editedError, type Halt, type MaintainRequest, RunError } from '../core/maintain/maintain-request.ts'
import { describeIntervention, type Interventions } from '../core/maintain/record/interventions.ts'
import { asSnapshot } from '../core/maintain/rounds/round.ts'
import { describeOpening, SEARCH_MS } from '../core/nodes/schedule/windows.ts'
import { occurrences, union } from '../core/weekly/occurrences.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Caller, RunCluster } from './caller.ts'
import type { RunLock } from './run-lock.ts'
import type { RunNotifier } from './run-notifier.ts'

export interface Session {
  /** The name that the run gets, unless it continues another. */
  readonly id: string
  readonly request: MaintainRequest
  readonly cluster: RunCluster
  readonly caller: Caller
  readonly lock: RunLock
  readonly notifier: RunNotifier
  /** The time of `--until`, or the end of the window if that comes first. A later resume does not inherit it. */
  readonly until?: number | undefined
  readonly endsWithWindow?: boolean
  /** The nodes that this process runs on, and what an earlier pod of its Job has left tonight. */
  readonly ownNodes?: readonly string[]
  readonly predecessor?: Predecessor | undefined
}

export type WorkTime = Pick<Session, 'until' | 'endsWithWindow'>

async function awaitOpening(
  { request, cluster: { clock }, caller }: Pick<Session, 'request' | 'cluster' | 'caller'>,
  at: number,
): Promise<void> {
  if (request.isDryRun || clock.now() >= at) return
  caller.say('Wait', `waiting for the window, which opens at ${describeOpening(request, at)}`)
  while (clock.now() < at && !caller.cancel.aborted) await clock.after(at - clock.now(), caller.cancel)
  caller.cancel.throwIfAborted()
}

/** A scheduler's clock may be ahead of the API server's, and a pod may start sooner than expected. */
const MAX_WINDOW_WAIT_MS = 600_000

/**
 * Waits for a window that is about to open, and returns the time after which no node begins. That does not count from the start of the process, which may be late.
 * @throws RunError if no window is open, unless the request takes no node.
 */
export async function endOfWork(session: Pick<Session, 'request' | 'cluster' | 'caller'>): Promise<WorkTime> {
  const { request, cluster, caller } = session
  const { windows, isDryRun, mode } = request
  const [until, now] = [caller.until(), cluster.clock.now()]
  const [next] = union(windows.flatMap((window) => occurrences(window, { start: now, end: now + SEARCH_MS })))
  if (windows.length === 0 || mode === 'abort') return { until }
  if (next !== undefined && next.start <= now + MAX_WINDOW_WAIT_MS) {
    await awaitOpening(session, next.start)
    return next.end <= (until ?? next.end) ? { until: next.end, endsWithWindow: true } : { until }
  }
  const why = next && `the next one opens at ${describeOpening({ windows }, next.start)}`
  if (!isDryRun)
    throw new RunError('OutsideWindow', 'no window is open', {
      why,
      fix: 'start the run inside --window; nothing was changed',
    })
  caller.say('Warning', `warning: no window is open, so the run would exit with 5: ${why}`)
  return { until }
}

export async function takeLock({ caller, lock }: Session): Promise<void> {
  if (lock.wasAcquired) return
  const holder = await lock.acquire(caller.cancel, (name) =>
    caller.say('Wait', `${name} has the lock; waiting to see whether it is still running`),
  )
  refuseLiveRun(holder)
}

export function refuseLiveRun(holder: string | undefined): void {
  if (holder !== undefined)
    throw new RunError('Refused', 'another run is working on this cluster', {
      why: `${holder} holds the lock`,
      fix: 'wait until it has ended; with --context, `kobe node status` shows it, and `kobe node cancel` stops it',
      waitsFor: 'WorkingRun',
    })
}

export function refuseFrozen({ freezes }: Interventions): void {
  if (freezes.length > 0)
    throw new RunError('Refused', 'runs are frozen in this cluster', {
      why: freezes.map((freeze) => `frozen ${describeIntervention(freeze)}`).join('; '),
      fix: 'ask whoever froze it to run `kobe node unfreeze` with --context; nothing was changed',
      waitsFor: 'Freeze',
    })
}

const ATTEMPTS = 5
const RETRY_MS = 300

/**
 * Retries the final writes of a run, which no controller would repeat. They can fail because a Node has changed or a
 * token has expired. While the lock is held, conflicts are retried without limit, and other API errors for up to
 * `ATTEMPTS` attempts.
 */
export async function withRetries<T>({ lock, cluster }: Session, act: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await act()
    } catch (error) {
      const mayPass = isKubeError(error, 'Conflict') || (isKubeError(error) && attempt < ATTEMPTS)
      if (!mayPass || !lock.isHeld) throw error
      await cluster.clock.after(RETRY_MS)
    }
  }
}

export function haltOf({ caller }: Pick<Session, 'caller'>, fix?: string): Halt | undefined {
  const script = caller.editedScript?.()
  return script === undefined ? caller.halt?.() : { error: editedError(script, fix) }
}

export const roundStartOf = ({ inRound }: MaintainRequest): string | undefined =>
  inRound && asSnapshot(inRound.round.roundStart)
