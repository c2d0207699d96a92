/** Reads the settings files that the operator writes for a member's pod. */
import { readFileSync } from 'node:fs'
import { errorMessage } from '../../../base/error-message.ts'
import { isRecord } from '../../../base/is-record.ts'
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import { SyncerError } from './frame.ts'

const REQUIRED = {
  guestKubeconfig: 'string',
  hostNamespace: 'string',
  owner: 'string',
  syncerHost: 'string',
  apiIp: 'string',
  dnsIp: 'string',
  ports: 'object',
  tls: 'object',
  policy: 'object',
}

export const readSyncerSettings = (path: string): SyncerSettings => readSettings(path, REQUIRED)

/**
 * Reads a JSON settings file. `required` gives the `typeof` of each field that must be present.
 * @throws SyncerError if the file is unreadable or lacks a required field.
 */
export function readSettings<Settings>(path: string, required: Readonly<Record<string, string>>): Settings {
  let settings: unknown
  try {
    settings = JSON.parse(readFileSync(path, 'utf8'))
  } catch (error) {
    throw new SyncerError('InvalidSettings', `cannot read the settings in ${path}: ${errorMessage(error)}`)
  }
  const fields = isRecord(settings) ? settings : {}
  const missing = Object.entries(required).filter(([name, type]) => !fields[name] || typeof fields[name] !== type)
  if (missing.length === 0) return settings as Settings
  const names = missing.map(([name]) => name).join(', ')
  throw new SyncerError(
    'InvalidSettings',
    `the settings in ${path} lack ${names}; use the image of the operator's release`,
  )
}
