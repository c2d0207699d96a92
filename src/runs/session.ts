/** The state and helpers that starting, resuming and aborting a run of `kobe node maintain` or `retire` share. */

import { remedyFor } from '../api/causes.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { someOf } from '../base/some-of.ts'
import { type MaintainRequest, RunError, refusal } from '../core/maintain/maintain-request.ts'
import { describeRequest, type RunRequests } from '../core/maintain/requests.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Caller, RunCluster } from './caller.ts'
import type { UnreleasedNode } from './node-marks.ts'
import type { RunLock } from './run-lock.ts'
import type { RunNotifier } from './run-notifier.ts'

export interface Session {
  readonly request: MaintainRequest
  readonly cluster: RunCluster
  readonly caller: Caller
  readonly lock: RunLock
  readonly notifier: RunNotifier
  /** The time of `--until`, in epoch milliseconds. It applies only to this process; a later resume does not inherit it. */
  readonly until?: number | undefined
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
    throw refusal(
      'another run is working on this cluster',
      `${holder} holds the lock`,
      'wait until it has ended; with --context, `kobe node status` shows it, and `kobe node cancel` stops it',
    )
}

export function refuseFrozen({ freezes }: RunRequests): void {
  if (freezes.length > 0)
    throw refusal(
      'runs are frozen in this cluster',
      freezes.map((freeze) => `frozen ${describeRequest(freeze)}`).join('; '),
      'ask whoever froze it to run `kobe node unfreeze` with --context; nothing was changed',
    )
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

export const unreleasedError = ({ request }: Session, nodes: readonly UnreleasedNode[]): RunError =>
  new RunError(
    'Failed',
    `the cluster does not let Kobe remove its marks from ${someOf(nodes.map(({ node }) => node))}`,
    {
      why: nodes[0]?.why,
      isUnfinished: true,
      fix: `${remedyFor(NodeReason.NodeWriteRefused)}; then run \`kobe node ${request.verb} ${request.verb === 'retire' && request.mode !== 'abort' ? '--resume' : '--abort'}\``,
    },
  )
