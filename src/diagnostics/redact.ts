/** Redacts objects for a bundle. It removes bookkeeping, and hides the values whose field name or form suggests a credential. */

import { LAST_APPLIED } from '../api/last-applied.ts'
import type { DraftObject } from '../api/resource.ts'
import { isRecord } from '../base/is-record.ts'

const LEFT_OUT = '(left out)'
/**
 * Field names that denote a credential in every kind. Names such as `secret` are not here, because built-in kinds use
 * them for references.
 */
const PLAIN_CREDENTIAL = /(passw(or)?d|passphrase|authorization|cookie|(private|api|access|secret)[-_]?key)s?$/i
const LIKELY_CREDENTIAL =
  /(secret|token|credential|kubeconfig|connectionstring)s?$|^(data|stringData|env|values|valuesContent)$/i
const isCredential = (name: string): boolean => PLAIN_CREDENTIAL.test(name) || LIKELY_CREDENTIAL.test(name)

/** The patterns of credentials in free text. The first group of each pattern is kept, and the rest of the match is redacted. */
const IN_TEXT = [
  /()-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----.*?(?:PRIVATE KEY-----|$)/gs,
  /(:\/\/)(?:[^\s/:]*:(?!\d+\/)\S{1,256}|[^\s/@]+)(?=@)/g,
  /()(?<!\S)\S+(?=@(?:tcp|unix)\()/g,
  /((?:passw(?:or)?d|token|secret|(?:api|access|secret)[-_]?key)=)[^\s&;]+/gi,
  /((?:passw(?:or)?d|token|(?:api|access|secret)[-_]?key)\\?": ?\\?")[^"\\]+/gi,
  /(authorization(?:\\?["']?[:=] {0,8}|\s{1,8}(?=["']|basic ))\[?\\?["']?)(?:[\w-]{1,20} )?[^\s"'\\]+/gi,
  /(\bBearer )(?!token\b|realm=)[\w.~+/=-]+/g,
  /()(?<![\w-])eyJ[\w-]+\.eyJ[\w-]+\.[\w-]*/g,
]
/** A quick pre-check. Most texts contain none of these words, and the slower patterns of `IN_TEXT` are then skipped. */
const SUSPECT = /@|key|passw|token|secret|authorization|bearer|eyJ/i

/** Redacts the parts of a free text that match `IN_TEXT`. Messages, annotations and logs often quote a connection string or a header. */
export const redactText = (text: string): string =>
  SUSPECT.test(text) ? IN_TEXT.reduce((rest, pattern) => rest.replace(pattern, `$1${LEFT_OUT}`), text) : text

/**
 * Redacts annotations. A value that looks like JSON is hidden entirely, because deployment tools and agents store whole
 * manifests and settings that way.
 */
function redactAnnotations(annotations: Readonly<Record<string, unknown>>): object {
  const kept = Object.entries(annotations).filter(([key]) => key !== LAST_APPLIED)
  const isHidden = (key: string, value: unknown) => isCredential(key) || /^\s*[[{]/.test(String(value))
  return Object.fromEntries(kept.map(([key, value]) => [key, isHidden(key, value) ? LEFT_OUT : withoutValues(value)]))
}

/**
 * Returns a copy of the object in which recognized credentials are hidden. It also hides container arguments and the
 * literal values of environment variables and probe headers. `managedFields` and kubectl's last-applied annotation are
 * dropped.
 */
export function redact(object: DraftObject): object {
  const { managedFields: _bookkeeping, ...metadata } = (object.metadata ?? {}) as Record<string, unknown>
  return withoutValues({ ...object, metadata }) as object
}

/** Redacts a value recursively by its field names, so that containers, probes and hooks are covered in both pods and pod templates. */
function withoutValues(value: unknown, key = ''): unknown {
  if (typeof value === 'string') return PLAIN_CREDENTIAL.test(key) ? LEFT_OUT : redactText(value)
  if (Array.isArray(value)) return listWithoutValues(value, key)
  if (!isRecord(value)) return value
  if (/annotations$/i.test(key)) return redactAnnotations(value)
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, withoutValues(part, name)]))
}

function listWithoutValues(list: readonly unknown[], key: string): unknown[] {
  if (/(^env|Env)(s|Vars)?$|^httpHeaders$/.test(key)) return list.map(withoutValue)
  if (key === 'args') return list.map(() => LEFT_OUT)
  // The program's name is kept, because a wrong one is a common reason for a crash.
  if (key === 'command') return list.map((word, index) => (index === 0 && !/\s/.test(String(word)) ? word : LEFT_OUT))
  return list.map((item) => withoutValues(item))
}

const withoutValue = (pair: unknown): unknown =>
  isRecord(pair) && 'value' in pair ? { ...pair, value: LEFT_OUT } : pair

/** Redacts a custom resource. Its schema is unknown, so values are hidden if the name of the kind or of a field suggests a credential. */
export function redactCustom(object: DraftObject): object {
  const parts = Object.entries(redact(object)).map(([name, part]) => {
    const isContent = !['apiVersion', 'kind', 'metadata', 'status'].includes(name)
    return [name, withoutCredentials(part, isContent && (isCredential(name) || isCredential(object.kind ?? '')))]
  })
  return Object.fromEntries(parts)
}

function withoutCredentials(value: unknown, isSecret: boolean): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutCredentials(item, isSecret))
  if (!isRecord(value)) return isSecret ? LEFT_OUT : value
  const labelOf = (name: string): string =>
    name === 'value' && typeof value['name'] === 'string' ? value['name'] : name
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [
      name,
      withoutCredentials(part, isSecret || isCredential(labelOf(name))),
    ]),
  )
}
