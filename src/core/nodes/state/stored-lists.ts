/** Keeps the lists of a status within their limits. */

import { MAX_EVICTED, MAX_RECORDED } from '../../../api/v1alpha1/availability-status.ts'
import { sameStatus } from '../../status-equality.ts'

/** Returns the first `most` records, or undefined if there are none, because an empty list is not stored. */
export const bounded = <T>(records: T[], most = MAX_RECORDED): T[] | undefined =>
  records.length === 0 ? undefined : records.slice(0, most)

/** Merges two lists of records. Of two records with the same UID, the one from `later` is kept. */
export const merged = <T extends { uid: string }>(earlier: readonly T[], later: readonly T[] = []): T[] => [
  ...new Map([...earlier, ...later].map((record) => [record.uid, record])).values(),
]

/**
 * Returns the stored list with `records` moved to its end, because the list is cut from the front. If no record has
 * changed, the stored list is returned as it is, so that a new order alone causes no write.
 */
export function withLatest<T extends { uid: string }>(stored: T[] | undefined, records: readonly T[]): T[] | undefined {
  const known = new Map(stored?.map((record) => [record.uid, record]))
  const latest = records.slice(0, MAX_EVICTED)
  if (latest.every((record) => sameStatus(record, known.get(record.uid)))) return stored
  for (const { uid } of latest) known.delete(uid)
  return [...known.values(), ...latest].slice(-MAX_EVICTED)
}
