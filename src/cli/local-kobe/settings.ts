/** Reads and writes the settings that `kobe up` keeps between starts. They include its ports, so that issued kubeconfigs stay valid. */
import { existsSync, readFileSync } from 'node:fs'
import { writePrivate } from '../../client/save-file.ts'
import { ConfigError } from '../../config.ts'

export interface HeldLease {
  readonly id: string
  readonly holder: string
  readonly pool: string
  /** The name of the lease's cluster. The settings of earlier releases lack it. */
  readonly member?: string | undefined
  readonly expiresAt: string
  /**
   * Where the lease's cluster is stored. `elsewhere` means that its backend is not `embedded`, so the cluster is not in
   * the state directory.
   */
  readonly storage: 'sqlite' | 'memory' | 'container' | 'elsewhere'
}

export interface UnfinishedOperation {
  readonly name: string
  readonly type: string
  readonly cluster: string
  readonly phase: string
  /** The nodes of the operation that are in progress or have failed. */
  readonly nodes: readonly { readonly name: string; readonly step: string }[]
}

export interface NodeWork {
  /** The names of the registered clusters. */
  readonly clusters: readonly string[]
  readonly operations: readonly UnfinishedOperation[]
}

export interface UpSettings {
  hostPort?: number
  httpsPort?: number
  httpPort?: number
  storage?: 'sqlite' | 'memory'
  /**
   * True once a start has set up this state directory. If the user then deletes the default pool, a plain `kobe up`
   * does not create it again.
   */
  seeded?: boolean
  namespace?: string
  /**
   * The flags of the last start that change what Kobe serves. They are not applied again, and only used to warn if the
   * next start omits one.
   */
  flags?: readonly string[]
  /** The file of `KOBE_AUDIT_LOG` at the last start. Like `flags`, it is only used for a warning. */
  auditLog?: string | undefined
  /** When the backup was made. It is set only in a backup, and the first start from that backup removes it. */
  backedUpAt?: string
  /** The leases that were bound at the last stop or backup. Commands read them here when the host API server is not running. */
  leases?: readonly HeldLease[] | undefined
  /**
   * The registered clusters and unfinished node operations, for commands that run while the host API server does not.
   * The field is written at every change, because a crash would leave no time to write it.
   */
  nodeWork?: NodeWork | undefined
}

export function readSettings(path: string): UpSettings {
  if (!existsSync(path)) return {}
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch {
    throw new ConfigError(
      `${path} is not valid JSON; restore it, or replace its content with {} to let Kobe choose new ports`,
    )
  }
}

/**
 * Returns the settings, or empty ones if the file is damaged. It is for commands that must work regardless; the next
 * start reports the damage.
 */
export function settingsIfReadable(path: string): UpSettings {
  try {
    return readSettings(path)
  } catch {
    return {}
  }
}

export function writeSettings(path: string, settings: UpSettings): void {
  writePrivate(path, `${JSON.stringify(settings, null, 2)}\n`)
}
