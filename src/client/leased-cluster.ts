/** A leased cluster as its holder sees it: kept alive until it is released. */
import type { KobeApi } from './api.ts'
import type { JobReport } from './end-lease.ts'
import { keepLease, releaseAfterForks } from './end-lease.ts'
import { KobeError } from './errors.ts'
import { type KeepAliveOptions, keepAlive } from './keep-alive.ts'
import { writeTemporary } from './temporary-kubeconfig.ts'
import type { UsableLease } from './wait-for-lease.ts'
import { type CleanupResult, type ReceiptOptions, waitForReceipt } from './wait-for-receipt.ts'

/** `await using` calls `check` and then `release`, so a scope whose cluster was lost rejects. */
export interface LeasedCluster extends AsyncDisposable {
  /** Id of the lease. */
  readonly id: string
  readonly pool: string
  /** Name of the cluster. */
  readonly clusterName: string
  /** Where the cluster's Ingresses are served, if its pool gives it a name. */
  readonly url: string | undefined
  /** Why the cluster was not known to be of the pool's current template when it was leased; otherwise undefined. */
  readonly outdated: string | undefined
  /** Names an addon that had not started in the cluster, during a held or failed upgrade; otherwise undefined. */
  readonly warning: string | undefined
  /** The kubeconfig itself. It is a credential. */
  readonly kubeconfig: string
  /** Path of the kubeconfig file (mode 0600); removed by `release`. */
  readonly kubeconfigPath: string
  /** When the lease ends unless it is extended (RFC 3339). */
  readonly expiresAt: string | undefined
  /** Aborts when the lease ends before `release`. Its reason is a `KobeError` `ended`, whose `why` has the cause. */
  readonly signal: AbortSignal
  /** Rejects with `KobeError` `ended` if the lease has ended, or the cluster is down and stays so for 15 seconds. */
  check(): Promise<void>
  /** Releases the cluster. Idempotent, and not an error if the lease has already ended. */
  release(): Promise<void>
  /** Before `release` or `keep`: says whether the work has passed. The pool's history counts that for the cluster's revision. */
  reportJob(result: 'passed' | 'failed'): void
  /** In place of `release`: leaves the cluster for inspection, for `ttl` or as long as the policy allows. Returns its expiry. */
  keep(ttl: string): Promise<string>
  /** With `verified`, after `release`: waits for the teardown receipt. Only `state: 'verified'` is proof. */
  receipt(options?: ReceiptOptions): Promise<CleanupResult>
  /** Lets the server delete the lease and its final receipt. */
  acknowledgeReceipt(): Promise<void>
}

export function hold(api: KobeApi, lease: UsableLease, options: KeepAliveOptions): LeasedCluster {
  const { id, profile: pool, cluster_name: clusterName = '', kubeconfig } = lease
  const file = writeTemporary(lease)
  const alive = keepAlive(api, lease, options)
  const remove = () =>
    file.remove().catch((error: unknown) => {
      if (!(error instanceof KobeError)) throw error
      options.onTrouble?.(error)
    })
  // A lease that has ended needs no release, so a refusal must not hide why it ended.
  const ignoreIfEnded = (error: unknown) => {
    if (!alive.signal.aborted) throw error
  }
  let job: JobReport['job']
  let released: Promise<unknown> | undefined
  const release = async () => {
    alive.stop()
    released ??= Promise.all([remove(), releaseAfterForks(api, id, { job }).catch(ignoreIfEnded)])
    await released
  }
  const check = async () => (released === undefined ? await alive.check() : undefined)
  return {
    id,
    pool,
    clusterName,
    url: lease.url,
    outdated: lease.outdated,
    warning: lease.warning,
    kubeconfig,
    kubeconfigPath: file.path,
    get expiresAt() {
      return alive.expiresAt
    },
    signal: alive.signal,
    check,
    release,
    reportJob(result) {
      job = result
    },
    async keep(ttl) {
      alive.stop()
      const expiresAt = await keepLease(api, id, ttl, { job })
      released ??= remove()
      await released
      return expiresAt
    },
    receipt: (waiting) => waitForReceipt(api, id, waiting),
    acknowledgeReceipt: () => api.call('acknowledgeReceipt', { params: { id } }),
    async [Symbol.asyncDispose]() {
      try {
        await check()
      } finally {
        await release()
      }
    },
  }
}
