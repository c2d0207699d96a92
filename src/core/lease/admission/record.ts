/**
 * Defines the ConfigMap that records a principal's admitted lease requests. The HTTP API writes it, and the leader
 * deletes it once it is idle.
 */

import { parseJson } from '../../../base/parse-json.ts'
import type { AdmissionEntry } from './decide.ts'

export const RECORD_PREFIX = 'kobe-cluster-admission-'
export const RECORD_KEY = 'admitted'

/** Parses the entries of an admission record. A corrupt record is treated as empty; existing leases still count towards the quota. */
export function parseEntries(text: string | undefined): AdmissionEntry[] {
  const parsed = parseJson(text ?? '[]')
  return Array.isArray(parsed) ? parsed.filter(isEntry) : []
}

function isEntry(value: unknown): value is AdmissionEntry {
  if (typeof value !== 'object' || value === null) return false
  return (
    'id' in value && typeof value.id === 'string' && 'lease' in value && 'at' in value && typeof value.at === 'number'
  )
}
