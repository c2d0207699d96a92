/** Renders the syncer's metrics in the Prometheus text format. It uses no client library, which would cost memory in every member. */
import type { ControllerMetrics } from '../../../kube/controller/controller.ts'

const TYPES = {
  kobe_syncer_reconciles_total: 'counter',
  kobe_syncer_reconcile_seconds_total: 'counter',
  kobe_syncer_queue_depth: 'gauge',
} as const

export interface SyncerMetrics {
  controllerMetrics(name: string): ControllerMetrics
  render(): string
}

export function createSyncerMetrics(): SyncerMetrics {
  const values = new Map<string, number>()
  const add = (series: string, amount: number): unknown => values.set(series, (values.get(series) ?? 0) + amount)
  return {
    controllerMetrics: (name) => ({
      reconciled(result, seconds) {
        add(`kobe_syncer_reconciles_total{controller="${name}",result="${result}"}`, 1)
        add(`kobe_syncer_reconcile_seconds_total{controller="${name}"}`, seconds)
      },
      queueDepth: (keys) => values.set(`kobe_syncer_queue_depth{controller="${name}"}`, keys),
    }),
    render: () =>
      Object.entries(TYPES)
        .flatMap(([name, type]) => [
          `# TYPE ${name} ${type}\n`,
          ...[...values].flatMap(([series, value]) => (series.startsWith(`${name}{`) ? [`${series} ${value}\n`] : [])),
        ])
        .join(''),
  }
}
