/** Reports the free space on the disk of `kobe up` as a metric. */
import { Gauge, type Registry } from 'prom-client'

/** `freeBytes` returns infinity if the free space is unknown, and the gauge then has no series. */
export function createDiskMetric(registry: Registry, freeBytes: () => number = () => Number.POSITIVE_INFINITY): Gauge {
  return new Gauge({
    name: 'kobe_disk_free_bytes',
    help: "Free space on the disk of Kobe's state directory. Only `kobe up` reports it.",
    labelNames: ['disk'],
    registers: [registry],
    collect() {
      this.reset()
      const free = freeBytes()
      if (Number.isFinite(free)) this.set({ disk: 'state' }, free)
    },
  })
}
