/** Merges several kubeconfig files by kubectl's rules: missing files are skipped, and the first file to define a name wins. */

import { existsSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { LRUCache } from 'lru-cache'
import { stringify } from 'yaml'
import { isRecord } from '../../base/is-record.ts'
import { parseKubeconfig, readKubeconfigFile } from './kubeconfig.ts'
import type { Fields } from './kubeconfig-fields.ts'

const PATH_FIELDS = [
  'certificate-authority',
  'client-certificate',
  'client-key',
  'tokenFile',
  'idp-certificate-authority',
]

/** A round reads the same files several times for each of its clusters, and parsing would make that cost grow with their square. */
const parsed = new LRUCache<string, Fields>({ max: 32, memoMethod: (text) => parseKubeconfig({ text }) })

/**
 * Returns the merged kubeconfig as YAML.
 * @throws KubeconfigError as `readKubeconfigFiles` does.
 */
export const mergeKubeconfigFiles = (paths: readonly string[]): string => stringify(readKubeconfigFiles(paths))

/**
 * Returns the merged kubeconfig. The paths in it are absolute, so it can be stored anywhere.
 * @throws KubeconfigError if a file cannot be read or parsed, or if none of the given files exists.
 */
export function readKubeconfigFiles(paths: readonly string[]): Fields {
  const existing = paths.filter((path) => existsSync(path))
  const files = (existing.length > 0 ? existing : paths).map((path) => ({
    config: parsed.memo(readKubeconfigFile(path).text),
    directory: dirname(path),
  }))
  const merge = (part: string) => {
    const entries = files.flatMap(({ config, directory }) =>
      [config[`${part}s`]]
        .flat()
        .filter(isRecord)
        .map((entry) => ({ name: entry['name'], [part]: withAbsolutePaths(entry[part], directory) })),
    )
    return [...Map.groupBy(entries, ({ name }) => name).values()].map(([first]) => first)
  }
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': files.map(({ config }) => config['current-context']).find(Boolean),
    clusters: merge('cluster'),
    contexts: merge('context'),
    users: merge('user'),
  }
}

function withAbsolutePaths(value: unknown, directory: string): unknown {
  if (!isRecord(value)) return value
  const fields = Object.entries(value).map(([key, field]) => {
    if (['exec', 'auth-provider', 'config'].includes(key)) return [key, withAbsolutePaths(field, directory)]
    if (typeof field !== 'string' || field === '') return [key, field]
    // A command without a directory is left unchanged, because it is looked up on the PATH.
    const isPath = PATH_FIELDS.includes(key) || (key === 'command' && field !== basename(field))
    return [key, isPath ? resolve(directory, field) : field]
  })
  return Object.fromEntries(fields)
}
