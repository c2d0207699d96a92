/** Records which kubeconfig file holds which lease. The records are stored in `<config>/kobe/state.json`. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isRecord } from '../../base/is-record.ts'
import { saveFile, withLock } from '../../client/save-file.ts'
import { parseJson, readUserFile } from '../../client/user-file.ts'
import type { Environment } from '../../config.ts'
import { type LeaseArtifacts, recordsOfArtifacts } from '../../migrations/format-2-lease-artifacts.ts'

export interface FileRecord {
  readonly endpoint: string
  /** ID of the lease. */
  readonly id: string
  readonly path: string
  /** The identity of the lease's holder. Records that were written by older versions of the CLI lack it. */
  readonly identity?: string | undefined
  readonly tokenHash?: string | undefined
  /** The hashes of the replaced tokens that Kobe has written to this file. */
  readonly formerHashes?: readonly string[] | undefined
  /** The lease's other names, which the server forgets when it deletes the lease. Older records lack them. */
  readonly alias?: string | undefined
  readonly profile?: string | undefined
}

/**
 * The content of state.json. New records go under `kubeconfigs`, and `lease_artifacts` is never added to, because older
 * versions and other clients delete every file that is listed there, even if it also holds other contexts.
 */
interface StateFile {
  readonly kubeconfigs?: readonly FileRecord[]
  readonly lease_artifacts?: LeaseArtifacts
}

const statePath = ({ configHome }: Environment): string => join(configHome, 'kobe', 'state.json')

function readState(path: string): StateFile {
  if (!existsSync(path)) return {}
  const { value, mistake } = parseJson(readUserFile(path))
  const records = value['kubeconfigs'] ?? []
  if (Array.isArray(records) && records.every((record) => isRecord(record) && typeof record['path'] === 'string'))
    return value
  throw mistake(['kubeconfigs'], 'is damaged', 'repair or remove that file; it only lists kubeconfig files')
}

export function readRecords(env: Environment): readonly FileRecord[] {
  const { kubeconfigs = [], lease_artifacts: artifacts } = readState(statePath(env))
  return [...recordsOfArtifacts(artifacts), ...kubeconfigs]
}

export const isSameFile = (one: FileRecord, other: FileRecord): boolean =>
  one.endpoint === other.endpoint && one.id === other.id && one.path === other.path

/**
 * Adds a record to state.json, or removes it. The file is read and written under a lock, because several `kobe`
 * commands may run at once.
 */
export async function changeRecord(env: Environment, record: FileRecord, change: 'add' | 'forget'): Promise<void> {
  const path = statePath(env)
  await withLock(path, () => {
    const state = readState(path)
    const others = (state.kubeconfigs ?? []).filter((other) => !isSameFile(record, other))
    const older = Object.entries(state.lease_artifacts ?? {}).filter(
      ([key, artifact]) => key !== `${record.endpoint}::${record.id}` || artifact?.kubeconfig_path !== record.path,
    )
    const kubeconfigs = change === 'add' ? [...others, record] : others
    saveFile(
      path,
      `${JSON.stringify({ ...state, lease_artifacts: Object.fromEntries(older), kubeconfigs }, null, 2)}\n`,
    )
  })
}
