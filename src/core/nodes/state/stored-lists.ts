/** Keeps the lists of a status within their limits. */

import { MAX_EVICTED, MAX_RECORDED } from '../../../api/v1alpha1/availability-status.ts'
import { sameStatus } from '../../status-equality.ts'

/** A stored list is absent if it is empty. */
export const bounded = <T>(records: T[], most = MAX_RECORDED): T[] | undefined =>
  records.length === 0 ? undefined : records.slice(0, most)

/** Of two records with the same UID, the later one is kept. */
export const merged = <T extends { uid: string }>(earlier: readonly T[], later: readonly T[] = []): T[] => [
  ...new Map([...earlier, ...later].map((record) => [record.uid, record])).values(),
]

/** Puts the records of the batch last, because the list is cut from the front. Its order alone causes no write. */
export function withLatest<T extends { uid: string }>(stored: T[] | undefined, records: readonly T[]): T[] | undefined {
  const known = new Map(stored?.map((record) => [record.uid, record]))
  const latest = records.slice(0, MAX_EVICTED)
  if (latest.every((record) => sameStatus(record, known.get(record.uid)))) return stored
  for (const { uid } of latest) known.delete(uid)
  return [...known.values(), ...latest].slice(-MAX_EVICTED)
}
