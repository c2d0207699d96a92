/**
 * Reads and writes a caller's admission record: a ConfigMap that lists the leases that were admitted but may not exist
 * yet. Every admission that does not use a slot reserved earlier (`spare-slots.ts`) replaces the record with a
 * resourceVersion precondition. So if two replicas both see room for one more lease in the caller's quota, only one of
 * them admits it.
 *
 * The count is exact. A replica reads the record, lists the leases, and then replaces the record, which fails if
 * anything else was admitted in between. A lease that was admitted earlier stays in the record until a replica has seen
 * it in a list that it read after the record. From then on every list shows the lease, or it is deleted and does not
 * count.
 *
 * Most admissions need neither the read nor the list (`admission-line.ts`). A replica can use the record that it last
 * wrote, because the replacement fails if another replica has written since. If it succeeds, no other replica has
 * admitted anything, so a cache that has caught up with the last list shows every lease that is not in the record.
 */

import { hash } from 'node:crypto'
import { CONFIG_MAPS, type ConfigMap } from '../../../api/builtin/core.ts'
import { ownerReference } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { ACCESS_POLICIES } from '../../../api/v1alpha1/resources.ts'
import type { PolicyFinder } from '../../../core/access/lease-grant.ts'
import type { AdmissionEntry } from '../../../core/lease/admission/decide.ts'
import { parseEntries, RECORD_KEY, RECORD_PREFIX } from '../../../core/lease/admission/record.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { isKubeError } from '../../../kube/errors.ts'

/** A caller's admitted leases that may not exist yet. `object` is the ConfigMap that stores them, and is absent before the first write. */
export interface AdmissionRecord {
  readonly object?: ConfigMap
  readonly entries: readonly AdmissionEntry[]
}

export interface AdmissionRecords {
  read(principalKey: string): Promise<AdmissionRecord>
  /** Replaces the entries of `record` and returns the new record, or undefined if another replica has written it in the meantime. */
  write(
    principalKey: string,
    record: AdmissionRecord,
    entries: readonly AdmissionEntry[],
  ): Promise<AdmissionRecord | undefined>
}

/** How long an entry of the record counts against the quota. This covers `CREATE_TIMEOUT_MS` and clock skew between replicas. */
export const ENTRY_TTL_MS = 60_000
/** How long the API server may take for the creation of an admitted lease. */
export const CREATE_TIMEOUT_MS = 15_000

/** Creates the store of admission records. Each record is owned by the caller's AccessPolicy, and is deleted with it. */
export function createAdmissionRecords(
  client: KubeClient,
  namespace: string,
  findPolicy?: PolicyFinder,
): AdmissionRecords {
  return {
    async read(principalKey) {
      try {
        const object = await client.get(CONFIG_MAPS, { name: recordName(principalKey), namespace })
        return { object, entries: parseEntries(object.data?.[RECORD_KEY]) }
      } catch (error) {
        if (isKubeError(error, 'NotFound')) return { entries: [] }
        throw error
      }
    },
    async write(principalKey, record, entries) {
      const data = { [RECORD_KEY]: JSON.stringify(entries) }
      const policy = findPolicy?.(principalKey.slice(0, principalKey.indexOf('/')))
      const owned = policy && { ownerReferences: [ownerReference(ACCESS_POLICIES, policy.metadata)] }
      const metadata = { ...metadataOf(principalKey, namespace), ...record.object?.metadata, ...owned }
      try {
        const object =
          record.object === undefined
            ? await client.create(CONFIG_MAPS, { metadata, data })
            : await client.replace(CONFIG_MAPS, { ...record.object, metadata, data })
        return { object, entries }
      } catch (error) {
        if (isKubeError(error, 'Conflict', 'AlreadyExists', 'NotFound')) return undefined
        throw error
      }
    },
  }
}

function recordName(principalKey: string): string {
  return `${RECORD_PREFIX}${hash('sha256', principalKey).slice(0, 16)}`
}

function metadataOf(principalKey: string, namespace: string) {
  return { name: recordName(principalKey), namespace, labels: { [Label.managedBy]: OPERATOR_NAME } }
}
