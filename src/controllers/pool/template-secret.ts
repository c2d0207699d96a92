/**
 * Encodes and decodes the Secret in which a pool's template is stored. One key holds the template, and another holds
 * its revisions with their readiness gates.
 */
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Secret } from '../../api/builtin/core.ts'
import { parseObject } from '../../api/parse.ts'
import { API_VERSION, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { memoize } from '../../base/memoize.ts'
import type { Template } from '../../core/pool/observed.ts'
import type { StoredRecord } from '../../core/pool/revisions/history.ts'
import { type ShapingSpec, shapingFields } from '../../core/pool/template-fields.ts'
import { encodeSecretData } from '../../kube/secret-data.ts'
import { digestOfGates } from './spec-inputs.ts'

const TEMPLATE_KEY = 'template.json.gz'
const HISTORY_KEY = 'history.json'
const MAX_BYTES = 32 * 2 ** 20

export type SecretData = NonNullable<Secret['data']>

interface Content extends Template {
  /**
   * The digest of `spec` together with the content of its local charts. The charts are not stored, so this digest shows
   * whether they have changed since.
   */
  readonly specDigest: string | undefined
}

interface StoredHistory {
  readonly record?: StoredRecord
  /** The sets of readiness gates that the revisions in `record` use. */
  readonly gates?: readonly ShapingSpec[]
}

export const encodeTemplate = (content: Content): SecretData =>
  encodeSecretData({ [TEMPLATE_KEY]: gzipSync(JSON.stringify(content)) })

/**
 * Returns the template in a Secret, or an error message if the Secret is damaged. The parser's own message is not used,
 * because it would quote the content.
 */
export const decodeTemplate = memoize(({ data, metadata }: Secret): Content | string => {
  const damaged = `Secret ${metadata.name} is damaged`
  try {
    const json = gunzipSync(Buffer.from(data?.[TEMPLATE_KEY] ?? '', 'base64'), { maxOutputLength: MAX_BYTES })
    const content: Content = JSON.parse(json.toString())
    const { addons, bootstraps, readinessGates, backend, cluster } = content.spec
    return [addons, bootstraps, readinessGates, content.bootstrapConfigs].every(Array.isArray) && backend && cluster
      ? content
      : damaged
  } catch {
    return damaged
  }
})

/**
 * Encodes a template's revision history. `known` maps digests to sets of readiness gates, of which only those that the
 * history uses are stored.
 */
export function encodeHistory(record: StoredRecord, known: ReadonlyMap<string, ShapingSpec>): SecretData {
  const used = new Set([record.pin?.gates, ...record.revisions.map(({ gates }) => gates)])
  const history: StoredHistory = {
    record,
    gates: [...known].flatMap(([digest, gates]) => (used.has(digest) ? gates : [])),
  }
  return encodeSecretData({ [HISTORY_KEY]: JSON.stringify(history) })
}

/**
 * Returns the revision history in a template Secret. A missing or damaged history counts as empty: the template stays
 * usable, and the pool writes the history again.
 */
export const decodeHistory = memoize(({ data, metadata }: Secret): StoredHistory => {
  try {
    const history: Required<StoredHistory> = JSON.parse(Buffer.from(data?.[HISTORY_KEY] ?? '', 'base64').toString())
    const hasGates = history.gates.every(({ readinessGates }) => Array.isArray(readinessGates))
    return hasGates && (metadata.ownerReferences?.length || isValidStatus(history.record)) ? history : {}
  } catch {
    return {}
  }
})

/**
 * Reports whether a stored revision history is valid as a pool's status. The history in a Secret without an owner
 * becomes the status of a restored pool, which would never start if the API server refused that status.
 */
function isValidStatus(record: StoredRecord): boolean {
  const revisions = record.revisions.map((revision) => ({ ...revision, outcome: 'Complete' }))
  const pool = { apiVersion: API_VERSION, kind: CLUSTER_POOLS.kind, metadata: { name: 'pool' }, spec: {} }
  return parseObject('ClusterPool', { ...pool, status: { ...record, revisions } }).ok
}

/** Returns the readiness gates that a Secret holds, by their digest. */
export const storedGates = memoize((secret: Secret): ReadonlyMap<string, ShapingSpec> => {
  const content = decodeTemplate(secret)
  const first = typeof content === 'string' ? [] : [shapingFields(content.spec)]
  return new Map([...first, ...(decodeHistory(secret).gates ?? [])].map((gates) => [digestOfGates(gates), gates]))
})
