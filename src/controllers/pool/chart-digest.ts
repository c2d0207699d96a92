/** Lists and hashes the files of a local Helm chart. A pool's spec hash covers exactly the files that are given to Helm. */
import { hash } from 'node:crypto'
import {
  closeSync,
  existsSync,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  type Stats,
  statSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { constants, gunzipSync } from 'node:zlib'
import { LRUCache } from 'lru-cache'
import type { Addon } from '../../api/v1alpha1/cluster-template.ts'
import { formerChartDigest } from '../../migrations/format-4-chart-digest.ts'
import { parseHelmIgnore } from './helm-ignore.ts'

/**
 * How often a pool checks its local charts for changes. The interval is short, so that an edit is normally noticed
 * before the user's next `kobe lease --fresh` has started.
 */
export const CHART_POLL_MS = 200
/**
 * The maximum size of a local chart, whose files are read synchronously on the operator's only thread. The limit is
 * generous, since Helm must store a whole release in 1 MiB.
 */
const MAX = { files: 5_000, bytes: 20 * 2 ** 20 }

/**
 * Reports whether a folder holds Kobe's configuration or state. Such a folder is left out of a chart, because Helm
 * stores every chart file in the release, where the next lease's holder could read the credentials.
 */
const isPrivateFolder = (path: string): boolean =>
  /[\\/](\.config[\\/]kobe|\.kobe-backup-\w+)$/.test(path) || existsSync(join(path, 'host.kubeconfig'))
/** Matches the content of a lease's kubeconfig, or of a file written by `kobe save`. Both contain credentials. */
const CREDENTIALS = /^kobe-cluster \d+ \d+ |\bserver"?: *["']?https?:\/\/\S+\/connect\/lease-[0-9a-f]{8}/
const CREDENTIALS_WITHIN_BYTES = 2 ** 20
/** Reports whether a file is a temporary or lock file, such as Kobe and kubectl create for a moment while they write credentials. */
const isTransient = (path: string, { size }: Stats): boolean =>
  /\.[0-9a-f]{8}\.tmp$/.test(path) || (size === 0 && path.endsWith('.lock'))

export const localPathsOf = ({ chart }: Addon): string[] => [chart?.path ?? [], chart?.valuesFile ?? []].flat()

export interface LocalCharts {
  /** Returns the digest of each file, by its path within the chart. If `path` is a single file, such as an archive, its key is ''. */
  filesOf(path: string): Map<string, string>
  digestOf(path: string): string
  /** Returns the digest under version 1 of the spec hash. */
  formerDigestOf(path: string): string
}

/** Returns functions that hash local charts and cache each file's digest. Each function throws if the chart cannot be read. */
export function createLocalCharts(): LocalCharts {
  const known = new LRUCache<string, { readonly isPrivate: boolean; digest?: string }>({ max: 4 * MAX.files })
  const entryOf = (path: string, { ino, ctimeMs, size }: Stats) => {
    const version = `${path} ${ino} ${ctimeMs} ${size}`
    const entry = known.get(version) ?? { isPrivate: holdsCredentials(headOf(path, size)) }
    known.set(version, entry)
    return entry
  }
  const files: Files = {
    isPrivate: (path, stats) => isTransient(path, stats) || entryOf(path, stats).isPrivate,
    digest(path, stats) {
      const entry = entryOf(path, stats)
      entry.digest ??= hash('sha256', readFileSync(path))
      return entry.digest
    },
  }
  return {
    filesOf: (path) => filesOf(path, files),
    digestOf: (path) => hash('sha256', JSON.stringify([...filesOf(path, files)])),
    formerDigestOf: (path) => formerChartDigest(path, { digest: files.digest, count: createLimit(), isPrivateFolder }),
  }
}

interface Files {
  isPrivate(path: string, stats: Stats): boolean
  digest(path: string, stats: Stats): string
}

/**
 * Matches the tar entries that identify a backup of Kobe's state directory. Such an archive has one of them at or near
 * its start. A name that is not ASCII may be in a `path=` line of an extended header.
 */
const STATE_ENTRY = /(\0| path=)\.\/[^/\0]+\/(\.kobe-state|host\.kubeconfig|(host|members|diagnostics)\/)[\0\n]/

function holdsCredentials(head: Buffer): boolean {
  if (CREDENTIALS.test(head.toString('latin1'))) return true
  try {
    const start = gunzipSync(head.subarray(0, 2 ** 14), { finishFlush: constants.Z_SYNC_FLUSH })
    return STATE_ENTRY.test(start.toString('latin1'))
  } catch {
    // The file is not in gzip format, so it is not a backup of the state directory.
    return false
  }
}

function headOf(path: string, size: number): Buffer {
  const head = Buffer.alloc(Math.min(size, CREDENTIALS_WITHIN_BYTES))
  const file = openSync(path, 'r')
  try {
    return head.subarray(0, readSync(file, head))
  } finally {
    closeSync(file)
  }
}

function createLimit(): (stats: Stats) => void {
  const left = { ...MAX }
  return ({ size }) => {
    left.bytes -= size
    if (--left.files < 0 || left.bytes < 0) throw new Error(`it has more than ${MAX.files} files or ${MAX.bytes} bytes`)
  }
}

function filesOf(root: string, files: Files): Map<string, string> {
  const found = new Map<string, string>()
  const count = createLimit()
  const rootStats = statSync(root)
  const add = (name: string, path: string, stats: Stats): void => {
    if (!stats.isFile()) throw new Error(`${path} is not a regular file`)
    if (name !== '' && files.isPrivate(path, stats)) return
    count(stats)
    found.set(name, files.digest(path, stats))
  }
  if (!rootStats.isDirectory()) {
    add('', root, rootStats)
    return found
  }
  if (!existsSync(join(root, 'Chart.yaml'))) throw new Error('it has no Chart.yaml')
  const rules = join(root, '.helmignore')
  const isIgnored = parseHelmIgnore(existsSync(rules) ? readFileSync(rules, 'utf8') : '')
  const visit = (name: string): void => {
    const path = join(root, name)
    // A file that was removed after the directory was listed is skipped. A dangling symlink is found by `lstatSync` and
    // reported as an error.
    const stats = statSync(path, { throwIfNoEntry: false }) ?? lstatSync(path, { throwIfNoEntry: false })
    if (stats === undefined || isIgnored(name, stats.isDirectory()) || basename(name) === '.git') return
    const enter = stats.isDirectory() ? addFolder : add
    enter(name, path, stats)
  }
  const addFolder = (name: string, path: string, stats: Stats): void => {
    if (isPrivateFolder(path)) return
    count(stats)
    for (const child of readdirSync(path).sort()) visit(`${name}/${child}`)
  }
  for (const name of readdirSync(root).sort()) visit(name)
  return found
}
