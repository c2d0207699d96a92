/** Returns a QuotaStatus that loads its code when the first ResourceQuota exists, so that a cluster without quotas never loads it. */
import { onFirstObject } from '../../initial-objects.ts'
import type { Core } from '../../registry/core.ts'
import type { QuotaStatus } from './status.ts'

export function quotaStatusOnDemand(core: Core): Pick<QuotaStatus, 'start' | 'stop'> {
  let running: QuotaStatus | undefined
  let isStopped = false
  const load = async (): Promise<void> => {
    const { QuotaStatus } = await import('./status.ts')
    if (isStopped) return
    running = new QuotaStatus(core)
    running.start()
  }
  return {
    start: () =>
      onFirstObject(core.store, ['resourcequotas'], () => {
        load().catch((error: unknown) => core.onError(error, 'loading the status of ResourceQuotas'))
      }),
    stop() {
      isStopped = true
      running?.stop()
    },
  }
}
