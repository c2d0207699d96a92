/** Settings that survive a restart, so that issued kubeconfigs stay valid. */
import { existsSync, readFileSync } from 'node:fs'
import { writePrivate } from '../../client/save-file.ts'
import { ConfigError } from '../../config.ts'

export interface UpSettings {
  hostPort?: number
  httpsPort?: number
  httpPort?: number
  storage?: 'sqlite' | 'memory'
  /** The default pool was created once, and is not recreated if the user deletes it. */
  seeded?: boolean
}

export function readSettings(path: string): UpSettings {
  if (!existsSync(path)) return {}
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch {
    throw new ConfigError(`${path} is not valid JSON; fix it, or remove it to let Kobe choose new ports`)
  }
}

export function writeSettings(path: string, settings: UpSettings): void {
  writePrivate(path, `${JSON.stringify(settings, null, 2)}\n`)
}
