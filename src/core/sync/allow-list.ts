/**
 * Filters a guest's object through an allow-list before it is copied to the host cluster. A field that a later
 * Kubernetes version adds is thus left out, instead of becoming a security hole.
 */
import { isRecord } from '../../base/is-record.ts'

/**
 * Decides what happens to a field's value: `keep` copies it, `drop` omits it with a warning, `skip` omits it silently,
 * and `refused` rejects the whole object for the given reason.
 */
export type Judge = (value: unknown) => 'keep' | 'drop' | 'skip' | { readonly refused: string }

/**
 * The rules for the fields of an object, or of each object in a list. The rule `*` applies to all fields that are not
 * named. Without it, such fields are dropped.
 */
export interface AllowList {
  readonly [field: string]: AllowList | Judge
}

export interface Findings {
  /** The paths of the fields that were left out with a warning. */
  readonly dropped: string[]
  /** The fields for which the object is refused, each as `path (reason)`. */
  readonly refused: string[]
}

const KEEP: Judge = () => 'keep'
const DROP: Judge = () => 'drop'

const each = (names: string, judge: Judge): AllowList =>
  Object.fromEntries(names.split(' ').map((name) => [name, judge]))

/** Returns rules that copy the space-separated fields unchecked. Use it only for plain values, and lists and maps of them. */
export const keep = (names: string): AllowList => each(names, KEEP)
/** Returns rules that silently omit the space-separated fields. Use it for fields that take effect in another way. */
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
