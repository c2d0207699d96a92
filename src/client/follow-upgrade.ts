/** Follows the upgrade of a pool to its result. */
import type { Answer, KobeApi } from './api.ts'
import { poll } from './poll.ts'

export type PoolUpgrade = Answer<'getPoolStatus'>

export interface UpgradeResult {
  /** Only `Complete` and `Untried` are successes. */
  readonly result: 'Complete' | 'Untried' | 'Failed' | 'Stalled' | 'Undone' | 'Superseded'
  /** The revision that was followed; undefined if the template could not be read, or was undone before the call. */
  readonly revision: number | undefined
  readonly status: PoolUpgrade
}

export interface FollowUpgradeOptions {
  /** Default: no limit. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Follows the return to a pinned revision. By default, a pin means that the applied template was undone. */
  readonly acceptPin?: boolean
  /** Called after each read that shows no result yet. */
  readonly onProgress?: (status: PoolUpgrade) => void
}

/** Resolves with the result for the template that was applied before the call. Throws `KobeError`: `timeout`, or an API error. */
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
      // A restart or a new Kobe continues the same template under a new number.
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
  // The upgrade may have ended between the last read and the next edit.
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
