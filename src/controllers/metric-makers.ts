/** Creates metrics in one registry, and removes their series. */
import { Counter, Gauge, Histogram, type Registry } from 'prom-client'
import { omitUndefined } from '../base/omit-undefined.ts'

export interface MetricMakers {
  counter<L extends string>(name: string, help: string, labelNames: L[], onScrape?: () => void): Counter<L>
  gauge<L extends string>(name: string, help: string, labelNames: L[], onScrape?: () => void): Gauge<L>
  histogram<L extends string>(name: string, help: string, options: { labelNames: L[]; buckets: number[] }): Histogram<L>
}

export function metricMakers(registry: Registry): MetricMakers {
  const registers = [registry]
  return {
    counter: (name, help, labelNames, onScrape) =>
      new Counter(omitUndefined({ name, help, labelNames, registers, collect: onScrape })),
    gauge: (name, help, labelNames, onScrape) =>
      new Gauge(omitUndefined({ name, help, labelNames, registers, collect: onScrape })),
    histogram: (name, help, options) => new Histogram({ name, help, ...options, registers }),
  }
}

interface LabelledMetric {
  get(): Promise<{ values: { labels: Partial<Record<string, string | number>> }[] }>
  remove(labels: Partial<Record<string, string | number>>): void
}

/**
 * Removes every series of the metric whose label has that value. prom-client removes one exact label set at a time. Histograms return one
 * row per bucket, whose `le` label must be left out of that set.
 */
export async function removeSeries(metric: LabelledMetric, label: string, value: string): Promise<void> {
  const { values } = await metric.get()
  for (const { labels } of values) {
    if (labels[label] !== value) continue
    const { le: _, ...own } = labels
    metric.remove(own)
  }
}
