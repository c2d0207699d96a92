/** Copies the fields that a list names, so that a field that Kubernetes adds later is missing on the host and not a hole. */
import { isRecord } from '../../base/is-record.ts'

/** Returns `keep`, `drop` (which is reported), `skip` (which is not), or why the whole object is refused. */
export type Judge = (value: unknown) => 'keep' | 'drop' | 'skip' | { readonly refused: string }

/** Applies to an object, or to each object of a list. `*` judges the fields that are not named; by default they are dropped. */
export interface AllowList {
  readonly [field: string]: AllowList | Judge
}

export interface Findings {
  /** Paths of the fields that were left out. */
  readonly dropped: string[]
  /** Each is a path and the reason. */
  readonly refused: string[]
}

const KEEP: Judge = () => 'keep'
const DROP: Judge = () => 'drop'

const each = (names: string, judge: Judge): AllowList =>
  Object.fromEntries(names.split(' ').map((name) => [name, judge]))

/** For fields without structure: plain values, and lists and maps of them. */
export const keep = (names: string): AllowList => each(names, KEEP)
/** For fields that take effect in another way. */
export const skip = (names: string): AllowList => each(names, () => 'skip')

export const keepIf =
  (isAllowed: (value: unknown) => boolean, refused: string): Judge =>
  (value) =>
    isAllowed(value) ? 'keep' : { refused }

export const refuse =
  (refused: string): Judge =>
  (value) =>
    value === false || value === '' ? 'skip' : { refused }

export function allowed(value: unknown, list: AllowList, path: string, findings: Findings): unknown {
  if (Array.isArray(value)) return value.map((item, index) => allowed(item, list, `${path}[${index}]`, findings))
  if (!isRecord(value)) return undefined
  const fields = Object.entries(value).flatMap(([name, field]) => {
    if (field === null || field === undefined) return []
    const rule = (Object.hasOwn(list, name) ? list[name] : list['*']) ?? DROP
    const at = `${path}.${name}`
    if (typeof rule !== 'function') return [[name, allowed(field, rule, at, findings)]]
    return isKept(rule(field), at, findings) ? [[name, field]] : []
  })
  return Object.fromEntries(fields)
}

function isKept(verdict: ReturnType<Judge>, path: string, { dropped, refused }: Findings): boolean {
  if (verdict === 'drop') dropped.push(path)
  if (typeof verdict === 'object') refused.push(`${path} (${verdict.refused})`)
  return verdict === 'keep'
}
