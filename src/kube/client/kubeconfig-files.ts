/** Merges several kubeconfig files by kubectl's rules: missing files are skipped, and the first file to define a name wins. */
import { existsSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { stringify } from 'yaml'
import { isRecord } from '../../base/is-record.ts'
import { parseKubeconfig, readKubeconfigFile } from './kubeconfig.ts'

const PATH_FIELDS = [
  'certificate-authority',
  'client-certificate',
  'client-key',
  'tokenFile',
  'idp-certificate-authority',
]

/**
 * Returns the merged kubeconfig as YAML. The paths in it are absolute, so it can be stored anywhere.
 * @throws KubeconfigError if a file cannot be read or parsed, or if none of the given files exists.
 */
export function mergeKubeconfigFiles(paths: readonly string[]): string {
  const existing = paths.filter((path) => existsSync(path))
  const files = (existing.length > 0 ? existing : paths).map((path) => ({
    config: parseKubeconfig(readKubeconfigFile(path)),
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
  return stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': files.map(({ config }) => config['current-context']).find(Boolean),
    clusters: merge('cluster'),
    contexts: merge('context'),
    users: merge('user'),
  })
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
