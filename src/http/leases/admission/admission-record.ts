/**
 * The admission record of a principal: a ConfigMap that lists the leases that were admitted and may not exist yet. Every
 * admission without a spare slot (`spare-slots.ts`) replaces it under its resourceVersion, so of two replicas that both saw the last free place only one gets it.
 *
 * Why that is exact: a replica reads the record, then lists the leases, then replaces the record. Nothing else was admitted
 * in between, or the replace fails. A lease admitted earlier is in the record until somebody has seen it in a list that was
 * read after the record; from then on every later list shows it, or it is gone and holds no place any more.
 *
 * Most admissions need neither the read nor the list. The record that this replica wrote last is as good as one that is read:
 * if another replica has written since, the replace fails. And while it does not fail nobody else has admitted anything, so
 * a cache that has caught up with the last list shows every lease that is not in the record. See `admission-line.ts`.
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

/** `object` is absent if there is no record yet. */
export interface AdmissionRecord {
  readonly object?: ConfigMap
  readonly entries: readonly AdmissionEntry[]
}

export interface AdmissionRecords {
  read(principalKey: string): Promise<AdmissionRecord>
  /** The record as it is now; undefined when another replica wrote in between. */
  write(
    principalKey: string,
    record: AdmissionRecord,
    entries: readonly AdmissionEntry[],
  ): Promise<AdmissionRecord | undefined>
}

/** `CREATE_TIMEOUT_MS` plus clock skew; older entries are ignored. */
export const ENTRY_TTL_MS = 60_000
/** How long the API server may take for the creation of an admitted lease. */
export const CREATE_TIMEOUT_MS = 15_000

/** A record is owned by the principal's policy, and is deleted with it. */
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
