type Labels<L extends string> = Partial<Record<L, string | number>>

/**
 * Creates a counter's series for every combination of label values, leaving existing ones unchanged. Prometheus's `increase()`
 * misses the first event of a series that did not exist with 0 before.
 */
export function initSeries<L extends string>(
  counter: { labels(labels: Labels<NoInfer<L>>): { inc(value: number): void } },
  values: Readonly<Record<L, readonly string[]>>,
): void {
  let combinations: Labels<L>[] = [{}]
  for (const [label, choices] of Object.entries<readonly string[]>(values))
    combinations = combinations.flatMap((labels) => choices.map((value) => ({ ...labels, [label]: value })))
  for (const labels of combinations) counter.labels(labels).inc(0)
}
