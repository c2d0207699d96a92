/** The content of a local chart, as a part of the spec hash. */
import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { LRUCache } from 'lru-cache'

/** How often a pool looks at its local charts. */
export const CHART_POLL_MS = 2_000
/** The files are read on the operator's only thread. Helm stores a whole release in 1 MiB. */
const MOST = { files: 5_000, bytes: 20 * 2 ** 20 }

/** The function throws if the chart cannot be read. */
export function createChartDigests(): (path: string) => string {
  const recent = new LRUCache<string, string>({ max: 100, ttl: CHART_POLL_MS / 2, memoMethod: digestOf })
  return (path) => recent.memo(path)
}

function digestOf(root: string): string {
  if (statSync(root).isDirectory() && !existsSync(join(root, 'Chart.yaml'))) throw new Error('it has no Chart.yaml')
  const left = { ...MOST }
  const contentOf = (path: string): unknown => {
    const stats = statSync(path)
    left.bytes -= stats.size
    if (--left.files < 0 || left.bytes < 0)
      throw new Error(`it has more than ${MOST.files} files or ${MOST.bytes} bytes`)
    if (!stats.isDirectory()) return stats.isFile() && hash('sha256', readFileSync(path))
    // The files of Git and of editors must not roll the pool.
    const names = readdirSync(path).filter((name) => !name.startsWith('.') || name === '.helmignore')
    return names.sort().map((name) => [name, contentOf(join(path, name))])
  }
  return hash('sha256', JSON.stringify(contentOf(root)))
}
