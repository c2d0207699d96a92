/** Follows the upgrade of a pool to its result. */
import type { Answer, KobeApi } from './api.ts'
import { poll } from './poll.ts'

export type PoolUpgrade = Answer<'getPoolStatus'>

export interface UpgradeResult {
  /** How the upgrade ended. Only `Complete` and `Untried` are successes. */
  readonly result: 'Complete' | 'Untried' | 'Failed' | 'Stalled' | 'Undone' | 'Superseded'
  /** The revision that was followed. It is undefined if the template could not be read, or was undone before the call. */
  readonly revision: number | undefined
  readonly status: PoolUpgrade
}

export interface FollowUpgradeOptions {
  /** How long to follow the upgrade, in milliseconds. By default there is no limit. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /**
   * Whether to follow the pool's return to the earlier revision that `kobe pool undo` has pinned. By default, a pinned
   * revision gives the result `Undone`.
   */
  readonly acceptPin?: boolean
  /** Called after each poll that finds the upgrade unfinished. */
  readonly onProgress?: (status: PoolUpgrade) => void
}

/**
 * Waits until the pool's upgrade to the template that was applied before the call has ended, and returns the result.
 * @throws KobeError with the code `timeout` if `timeoutMs` passes first, or the error of a failed request.
 */
export async function followUpgrade(
  api: KobeApi,
  name: string,
  options: FollowUpgradeOptions = {},
): Promise<UpgradeResult> {
  const { signal, timeoutMs, acceptPin, onProgress } = options
  const params = { name }
  let followed: PoolUpgrade | undefined
  const isReplaced = ({ template, gates, pinned }: PoolUpgrade): boolean =>
    (pinned !== undefined && !acceptPin) ||
    (followed !== undefined && template !== undefined && (template !== followed.template || gates !== followed.gates))
  const status = await poll<PoolUpgrade>(api, {
    signal,
    timeoutMs,
    intervalMs: 500,
    read: (retries) => api.call('getPoolStatus', { params }, retries),
    isDone(latest) {
      if (isReplaced(latest)) return true
      // A restart of the pool or an upgrade of Kobe gives the same template a new revision number, so the latest is kept.
      if (latest.template !== undefined) followed = latest
      if (resultOf(latest) !== undefined) return true
      onProgress?.(latest)
      return false
    },
    timedOut: (last) => ({
      message: `the upgrade of pool ${name} has not ended in time`,
      why: last && describeProgress(last),
      fix:
        last?.state === 'Paused'
          ? `the pool is paused; \`kobe pool resume ${name}\` continues the upgrade`
          : `it goes on: \`kobe pool status ${name} --wait\` follows it`,
    }),
  })
  const revision = followed?.revision
  const result = isReplaced(status) ? undefined : resultOf(status)
  if (result !== undefined) return { result, revision, status }
  if (status.pinned !== undefined) return { result: 'Undone', revision, status }
  // The template was edited again. The followed upgrade may have completed between two polls, which only the history shows.
  const history = await api.call('getPoolHistory', { params }, { signal })
  const isComplete = history.some(
    (one) =>
      one.number === revision && one.template === followed?.template && one.outcome === 'Complete' && !one.undone,
  )
  return { result: isComplete ? 'Complete' : 'Superseded', revision, status }
}

const resultOf = ({ state }: PoolUpgrade): UpgradeResult['result'] | undefined =>
  state === 'Progressing' || state === 'Paused' ? undefined : state

export function describeProgress({ revision, message, notice, paused }: PoolUpgrade): string {
  return revision === undefined
    ? message
    : [`revision ${revision}: ${message}`, paused ?? notice?.message].filter(Boolean).join('; ')
}
