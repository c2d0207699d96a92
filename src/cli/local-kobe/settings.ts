/** Settings that survive a restart, so that issued kubeconfigs stay valid. */
import { existsSync, readFileSync } from 'node:fs'
import { writePrivate } from '../../client/save-file.ts'
import { ConfigError } from '../../config.ts'

export interface HeldLease {
  readonly id: string
  readonly holder: string
  readonly pool: string
  readonly expiresAt: string
  /** Where its cluster is stored. `elsewhere`: not in the state directory. */
  readonly storage: 'sqlite' | 'memory' | 'container' | 'elsewhere'
}

export interface UnfinishedOperation {
  readonly name: string
  readonly type: string
  readonly cluster: string
  readonly phase: string
  /** Those that are in progress or have failed. */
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
  /** The default pool was created once, and is not recreated if the user deletes it. */
  seeded?: boolean
  namespace?: string
  /** The flags of the last start that change what Kobe serves. They are not applied again. */
  flags?: readonly string[]
  /** The leases that were bound at the last stop or backup, for commands that run while the host API does not. */
  leases?: readonly HeldLease[]
  /** For the same commands. It is written at every change, so it is also right after a power cut. */
  nodeWork?: NodeWork | undefined
}

export function readSettings(path: string): UpSettings {
  if (!existsSync(path)) return {}
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch {
    throw new ConfigError(`${path} is not valid JSON; fix it, or remove it to let Kobe choose new ports`)
  }
}

/** For a command that must also work in a damaged state directory. The next start reports the damage. */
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
