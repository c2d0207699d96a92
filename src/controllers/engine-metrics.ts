/** The counters of the engine, per controller. */

import { initSeries } from '../base/init-series.ts'
import type { ControllerMetrics } from '../kube/controller/controller.ts'
import type { OperatorMetrics } from './metrics.ts'

export function engineMetrics(metrics: OperatorMetrics, controller: string): ControllerMetrics {
  initSeries(metrics.reconciliations, {
    controller: [controller],
    // No reconcile ends as `terminal`. The series stays because released versions export it.
    result: ['success', 'requeue', 'conflict', 'error', 'terminal'],
  })
  return {
    reconciled: (result, seconds) => {
      metrics.reconciliations.inc({ controller, result })
      metrics.reconcileDuration.observe({ controller }, seconds)
    },
    queueDepth: (depth) => metrics.workqueueDepth.set({ controller }, depth),
  }
}
