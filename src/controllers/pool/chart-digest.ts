/** The content of a local chart, as a part of the spec hash. */
import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { LRUCache } from 'lru-cache'

/** How often a pool looks at its local charts. An edit should be known before a `kobe lease --fresh` that follows it has started. */
export const CHART_POLL_MS = 200
/** The files are read on the operator's only thread. Helm stores a whole release in 1 MiB. */
const MOST = { files: 5_000, bytes: 20 * 2 ** 20 }

/** Helm stores every file of a chart in the release, where the holder can read it, and Kobe's state directory holds its credentials. */
export const belongsToChart = (path: string): boolean =>
  basename(path) !== '.git' && !existsSync(join(path, 'host.kubeconfig'))

/** The function throws if the chart cannot be read. */
export function createChartDigests(): (path: string) => string {
  const known = new LRUCache<string, string>({ max: 4 * MOST.files })
  return (path) => digestOf(path, known)
}

function digestOf(root: string, known: LRUCache<string, string>): string {
  if (statSync(root).isDirectory() && !existsSync(join(root, 'Chart.yaml'))) throw new Error('it has no Chart.yaml')
  const left = { ...MOST }
  const contentOf = (path: string): unknown => {
    const stats = statSync(path)
    left.bytes -= stats.size
    if (--left.files < 0 || left.bytes < 0)
      throw new Error(`it has more than ${MOST.files} files or ${MOST.bytes} bytes`)
    if (!stats.isDirectory()) {
      const version = `${path} ${stats.ino} ${stats.ctimeMs} ${stats.size}`
      if (stats.isFile() && !known.has(version)) known.set(version, hash('sha256', readFileSync(path)))
      return known.get(version)
    }
    // The files of Git and of editors must not roll the pool.
    const names = readdirSync(path).filter((name) => !name.startsWith('.') || name === '.helmignore')
    return names
      .filter((name) => belongsToChart(join(path, name)))
      .sort()
      .map((name) => [name, contentOf(join(path, name))])
  }
  return hash('sha256', JSON.stringify(contentOf(root)))
}
