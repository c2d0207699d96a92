/** Implements the object that `leaseCluster` returns, which keeps its lease alive until it is released. */
import type { KobeApi } from './api.ts'
import { credentialWarning } from './credential-expiry.ts'
import type { JobReport } from './end-lease.ts'
import { keepLease, releaseAfterForks } from './end-lease.ts'
import { KobeError } from './errors.ts'
import { type KeepAliveOptions, keepAlive } from './keep-alive.ts'
import { writeTemporary } from './temporary-kubeconfig.ts'
import type { UsableLease } from './wait-for-lease.ts'
import { type CleanupResult, type ReceiptOptions, waitForReceipt } from './wait-for-receipt.ts'

/**
 * A leased cluster. At the end of its scope, `await using` calls `check` and then `release`, so the scope rejects if
 * the cluster was lost.
 */
export interface LeasedCluster extends AsyncDisposable {
  /** The ID of the lease. */
  readonly id: string
  readonly pool: string
  /** The name of the leased cluster. */
  readonly clusterName: string
  /** The URL at which the cluster's Ingresses are served, if its pool gives it a host name. */
  readonly url: string | undefined
  /** Set if the cluster was not known to be built from the pool's current template when it was leased. The text says why. */
  readonly outdated: string | undefined
  /** A warning that names an addon which had not started in the cluster. It is set only if the cluster's template has never worked. */
  readonly warning: string | undefined
  /** The content of the kubeconfig. Treat it as a credential. */
  readonly kubeconfig: string
  /** The path of a temporary kubeconfig file with mode 0600. `release` removes the file, unless you have added to it. */
  readonly kubeconfigPath: string
  /** When the lease ends unless it is extended (RFC 3339). */
  readonly expiresAt: string | undefined
  /** Aborts if the lease ends before `release`. Its reason is a `KobeError` with the code `ended`, whose `why` has the cause. */
  readonly signal: AbortSignal
  /**
   * Rejects with a `KobeError` of code `ended` if the lease has ended, the cluster stays down for 15 seconds, or the
   * exit code of a command in the cluster was lost. After `release` or `keep`, it checks nothing.
   */
  check(): Promise<void>
  /** Releases the cluster. It is safe to call this twice, or after the lease has ended. */
  release(): Promise<void>
  /**
   * Records whether your work on the cluster has passed. Call it before `release` or `keep`. The pool's history counts
   * the results for each revision.
   */
  reportJob(result: 'passed' | 'failed'): void
  /**
   * Keeps the cluster for inspection instead of releasing it, for `ttl` or as long as your policy allows. Returns the
   * time at which the lease expires.
   */
  keep(ttl: string): Promise<string>
  /**
   * Waits for the teardown receipt of a `verified` lease. Call it after `release`. Only `state: 'verified'` proves that
   * the cluster was destroyed.
   */
  receipt(options?: ReceiptOptions): Promise<CleanupResult>
  /** Lets the server delete the lease and its final receipt. */
  acknowledgeReceipt(): Promise<void>
}

export function hold(api: KobeApi, lease: UsableLease, options: KeepAliveOptions): LeasedCluster {
  const { id, profile: pool, cluster_name: clusterName = '', kubeconfig } = lease
  const expiring = credentialWarning(api.target, lease)
  if (expiring !== undefined) options.onTrouble?.(expiring)
  const file = writeTemporary(lease)
  const alive = keepAlive(api, lease, options)
  const remove = () =>
    file.remove().catch((error: unknown) => {
      if (!(error instanceof KobeError)) throw error
      options.onTrouble?.(error)
    })
  // A failed release is ignored if the lease has already ended, because that error would hide why it ended.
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
