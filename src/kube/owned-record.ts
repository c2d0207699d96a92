/**
 * Stores the history of one object, such as an operation's timeline, as compressed JSON in a ConfigMap that is deleted
 * with the object. Unlike a status field, such a record needs no newer CRD, triggers no reconcile and is in no cache.
 * It may be lost at any time, so nothing may depend on it but a report or a forecast.
 */

import { gunzipSync, gzipSync } from 'node:zlib'
import { CONFIG_MAPS, type ConfigMap } from '../api/builtin/core.ts'
import { type KubeObject, ownerReference, type ResourceType } from '../api/resource.ts'
import { Label, OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import { CLUSTER_POOLS, NODE_OPERATIONS } from '../api/v1alpha1/resources.ts'
import type { KubeClient } from './client/client.ts'
import { getIfPresent } from './get-if-present.ts'

interface RecordRef {
  readonly topic: 'timeline' | 'usage'
  readonly type: ResourceType
  readonly owner: KubeObject
}

export const timelineOf = (owner: KubeObject): RecordRef => ({ topic: 'timeline', type: NODE_OPERATIONS, owner })
export const usageOf = (owner: KubeObject): RecordRef => ({ topic: 'usage', type: CLUSTER_POOLS, owner })

/** The ConfigMap key that holds the record. A new record format must use a new key. */
const KEY = 'v1.json.gz'
const MAX_JSON_BYTES = 16 << 20

const configMapOf = ({ topic, owner: { metadata } }: RecordRef): { name: string; namespace: string } => ({
  name: `kobe-${topic}-${metadata.uid}`,
  namespace: metadata.namespace ?? '',
})

const decode = <T>(stored: ConfigMap | undefined): T | null | undefined =>
  stored && (unpackJson<T>(stored.binaryData?.[KEY]) ?? null)

export const packJson = (value: unknown): string => gzipSync(JSON.stringify(value)).toString('base64')

export function unpackJson<T>(packed: string | undefined): T | undefined {
  if (packed === undefined) return undefined
  try {
    return JSON.parse(gunzipSync(Buffer.from(packed, 'base64'), { maxOutputLength: MAX_JSON_BYTES }).toString())
  } catch {
    // A corrupt record is treated as missing, so recording starts again.
    return undefined
  }
}

/**
 * Returns the stored record, undefined if it is missing, or null if it is corrupt.
 * @throws KubeError if the ConfigMap cannot be read.
 */
export const readRecord = async <T>(client: KubeClient, ref: RecordRef): Promise<T | null | undefined> =>
  decode<T>(await getIfPresent(client, CONFIG_MAPS, configMapOf(ref)))

/**
 * Replaces the record with what `next` returns. Nothing is written if that equals the stored record.
 * @throws KubeError if the ConfigMap cannot be read or written.
 */
export async function updateRecord<T>(
  client: KubeClient,
  ref: RecordRef,
  next: (stored: T | null | undefined) => T,
): Promise<void> {
  const stored = await getIfPresent(client, CONFIG_MAPS, configMapOf(ref))
  const packed = packJson(next(decode<T>(stored)))
  if (packed === stored?.binaryData?.[KEY]) return
  const metadata = stored?.metadata ?? {
    ...configMapOf(ref),
    labels: { [Label.managedBy]: OPERATOR_NAME },
    ownerReferences: [ownerReference(ref.type, ref.owner.metadata)],
  }
  await client[stored ? 'replace' : 'create'](CONFIG_MAPS, { metadata, binaryData: { [KEY]: packed } })
}
