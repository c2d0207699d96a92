/** Reads a mark or the decisions of a change, which a person may have edited, or a server with a wrong clock may have timed. What cannot be read is no evidence. */

import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { fnv1a64 } from '../../../base/fnv.ts'
import { isRecord } from '../../../base/is-record.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { isAhead } from '../record/stored-times.ts'
import type { Approval, Decisions, Rejection } from './decisions.ts'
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

const shaped =
  (checks: Readonly<Record<string, Check>>): Check =>
  (value, now) =>
    isRecord(value) && Object.entries(checks).every(([field, check]) => check(value[field], now))

const optional =
  (check: Check): Check =>
  (value, now) =>
    value === undefined || check(value, now)

const FINDING = { nodes: listOf(withTexts('name', 'uid')), workloads: listOf(isCount) }

const CHECKS: Record<keyof RoundMark, Check> = {
  number: isCount,
  edition: isCount,
  digest: isText,
  baseDigest: isText,
  roundStart: isPast,
  selection: isText,
  startedAt: isPast,
  isFinished: isTrue,
  provenAt: isPast,
  bakesFrom: isPast,
  isCarriedOver: isTrue,
  left: listOf(withTexts('node', 'outcome')),
  isPassed: isTrue,
  firstRound: isCount,
  changed: isCount,
  trouble: shaped({
    ...FINDING,
    kind: (value) => value === 'Nodes' || value === 'Pods' || value === 'Check',
    since: isPast,
    message: isText,
    changed: isCount,
  }),
  restarts: isCount,
  voids: isCount,
  setback: isText,
  provesFrom: isPast,
  repeats: listOf(isText),
  approvedRejection: isText,
  watchedBy: isText,
  steady: listOf(isCount),
  watchedUntil: isPast,
  cancel: withTexts('id', 'requestedBy'),
  ended: (value) => value === 'Finished' || value === 'Aborted' || value === 'Expired',
}

/** Without any of these, the cluster has to be proven and to bake again. */
const EVIDENCE: readonly string[] = [
  'provenAt',
  'bakesFrom',
  'steady',
  'isCarriedOver',
  'changed',
  'trouble',
  'restarts',
]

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

const isSignature = optional(withTexts('user', 'time'))

const isRejection = shaped({
  ...FINDING,
  id: isText,
  time: isText,
  cause: isText,
  digest: optional(isText),
  retriedIn: optional(isCount),
  lifted: isSignature,
  released: isSignature,
})

const isApproval = shaped({
  id: isText,
  time: isText,
  user: isText,
  digest: isText,
  roundStart: isText,
  clusters: listOf(withTexts('context')),
  after: listOf(isText),
})

const isGate = shaped({
  revision: isCount,
  checks: isCount,
  clusters: listOf(shaped({ context: isText, wave: isCount, bakeMs: isCount })),
})

/**
 * Returns the decisions that can be read. An approval that cannot is dropped. In place of a rejection that cannot, it
 * returns one of every command.
 */
export function readableDecisions(text: string, now: number): Decisions {
  const stored = parseJson(text)
  const { rejections, approvals, present, gate } = isRecord(stored) ? stored : {}
  const valid = (list: unknown, check: Check): unknown[] =>
    Array.isArray(list) ? list.filter((one) => check(one, now)) : []
  const cause = 'a stored rejection cannot be read, so it may be about this command'
  const unreadable = { id: `unreadable ${fnv1a64(text)}`, time: formatTimestamp(now), cause, nodes: [], workloads: [] }
  return {
    rejections: [
      ...(valid(rejections, isRejection) as Rejection[]),
      ...(listOf(isRejection)(rejections, now) ? [] : [unreadable]),
    ],
    approvals: valid(approvals, isApproval) as Approval[],
    ...(shaped({ digest: isText, time: isPast })(present, now) && { present: present as Decisions['present'] }),
    ...(isGate(gate, now) && { gate: gate as Decisions['gate'] }),
  }
}
