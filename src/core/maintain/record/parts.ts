/** Records who has worked on a run, and what they and others have asked of it. */

import { describeIntervention, type Interventions } from './interventions.ts'
import type { RunPart, RunRecord } from './record.ts'

/** A schedule may resume one run every night for months, and its record has to stay small. */
const MAX_PARTS = 20
const MAX_REQUESTS = 10

export function withPart(record: RunRecord, part: RunPart): RunRecord {
  const isOfEarlierRelease = record.cluster !== undefined
  const unknown = { startedAt: record.startedAt, user: 'an unknown user', host: 'an unknown machine', ended: 'unknown' }
  const [first = part, ...later] = [...(record.parts ?? (isOfEarlierRelease ? [unknown] : [])), part]
  return { ...record, parts: [first, ...later.slice(1 - MAX_PARTS)], acknowledged: [] }
}

export function withLastPart(record: RunRecord, change: Partial<RunPart>): RunRecord {
  const last = record.parts?.at(-1)
  return last && record.parts ? { ...record, parts: record.parts.with(-1, { ...last, ...change }) } : record
}

/** Returns the record that acknowledges these requests. It is the same object if it has done so before. */
export function withAcknowledged(record: RunRecord, { freezes, cancel }: Interventions): RunRecord {
  const { acknowledged: known = [] } = record
  const all = [...freezes, ...(cancel ? [cancel] : [])]
  const added = all.filter(({ id }) => !known.includes(id))
  if (added.length === 0 && all.length === known.length) return record
  const described = added.map((one) => `${one === cancel ? 'cancelled' : 'frozen'} ${describeIntervention(one)}`)
  const requests = [...(record.parts?.at(-1)?.requests ?? []), ...described].slice(-MAX_REQUESTS)
  return { ...(added.length > 0 ? withLastPart(record, { requests }) : record), acknowledged: all.map(({ id }) => id) }
}

export const describeUser = ({ user, host }: RunPart): string => `${user} on ${host}`
