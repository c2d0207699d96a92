/** Computes the JSON merge patch (RFC 7396) that turns one value into another. */
import { isRecord } from '../base/is-record.ts'

type Fields = Readonly<Record<string, unknown>>

/** Reports whether a value is null or undefined. Both count as an absent field, because null removes a field in a merge patch. */
function isAbsent(value: unknown): boolean {
  return value === null || value === undefined
}

function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (isAbsent(a) || isAbsent(b)) return isAbsent(a) && isAbsent(b)
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((item, index) => isEqual(item, b[index]))
  }
  if (!isRecord(a) || !isRecord(b)) return false
  return [...Object.keys(a), ...Object.keys(b)].every((key) => isEqual(a[key], b[key]))
}

/** Returns the patch for one field that has changed. A list is replaced as a whole, because a merge patch cannot address its elements. */
function diffValue(from: unknown, to: unknown): unknown {
  if (isAbsent(to)) return null
  if (!isRecord(to)) return to
  if (!isRecord(from)) return withoutAbsent(to)
  return mergeDiff(from, to) ?? {}
}

function withoutAbsent(fields: Fields): Fields {
  const present = Object.entries(fields).filter(([, value]) => !isAbsent(value))
  return Object.fromEntries(present.map(([key, value]) => [key, isRecord(value) ? withoutAbsent(value) : value]))
}

/** Returns the smallest merge patch that turns `from` into `to`, or undefined if they are equal. Removed fields are null in the patch. */
export function mergeDiff(from: object, to: object): Fields | undefined {
  const before: Fields = { ...from }
  const after: Fields = { ...to }
  const patch: Record<string, unknown> = {}
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    if (!isEqual(before[key], after[key])) patch[key] = diffValue(before[key], after[key])
  }
  return Object.keys(patch).length === 0 ? undefined : patch
}
