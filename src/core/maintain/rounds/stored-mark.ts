/** Reads a mark that a person may have edited, or that a server with a wrong clock has timed. What cannot be read is no evidence. */

import { parseTimestamp } from '../../../api/timestamp.ts'
import { isRecord } from '../../../base/is-record.ts'
import { isAhead } from '../stored-times.ts'
import type { RoundMark } from './round-mark.ts'

type Check = (value: unknown, now: number) => boolean

const isText: Check = (value) => typeof value === 'string'
const isTrue: Check = (value) => value === true
const isCount: Check = (value) => Number.isSafeInteger(value)
const isPast: Check = (value, now) =>
  typeof value === 'string' && parseTimestamp(value) !== undefined && !isAhead(value, now)

const listOf =
  (check: Check): Check =>
  (value, now) =>
    Array.isArray(value) && value.every((one) => check(one, now))

const withTexts =
  (...fields: string[]): Check =>
  (value) =>
    isRecord(value) && fields.every((field) => typeof value[field] === 'string')

const CHECKS: Record<keyof RoundMark, Check> = {
  number: isCount,
  edition: isCount,
  digest: isText,
  selection: isText,
  clusters: listOf(withTexts('context')),
  startedAt: isPast,
  isFinished: isTrue,
  provenAt: isPast,
  bakesFrom: isPast,
  isCarriedOver: isTrue,
  left: listOf(withTexts('node', 'outcome')),
  skipped: listOf(isText),
  steady: listOf(isCount),
  watchedUntil: isPast,
  cancel: withTexts('id', 'requestedBy'),
  ended: (value) => value === 'Finished' || value === 'Aborted',
}

/** Without any of these, the cluster has to be proven and to bake again. */
const EVIDENCE: readonly string[] = ['provenAt', 'bakesFrom', 'steady', 'isCarriedOver']

/** Returns the fields of the mark that can be read, or undefined if it does not even say which round it is about. */
export function readableMark(stored: unknown, now: number): RoundMark | undefined {
  if (!isRecord(stored) || !isCount(stored['number'], now) || !isCount(stored['edition'], now)) return undefined
  const present = Object.entries(CHECKS).filter(([field]) => field in stored)
  const damaged = present.flatMap(([field, check]) => (check(stored[field], now) ? [] : field))
  const lacksEvidence = !('bakesFrom' in stored) || damaged.some((field) => EVIDENCE.includes(field))
  const isKept = (field: string): boolean =>
    !damaged.includes(field) && !(lacksEvidence && (field === 'provenAt' || field === 'bakesFrom'))
  const fields = present.flatMap(([field]) => (isKept(field) ? [[field, stored[field]]] : []))
  return { digest: '', selection: '', startedAt: '', ...Object.fromEntries(fields) }
}
