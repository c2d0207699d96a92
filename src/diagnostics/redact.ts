/** Redacts objects for a bundle: removes bookkeeping and anything that may contain a credential. */
import type { DraftObject } from '../api/resource.ts'
import { isRecord } from '../base/is-record.ts'

const LEFT_OUT = '(left out)'
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'
const CREDENTIAL =
  /(passw(or)?d|passphrase|secret|token|credential|(private|api|access|secret)[-_]?key|kubeconfig|connectionstring)s?$|^(data|stringData|env|values|valuesContent)$/i
const URL_LOGIN = /(?<=:\/\/)(?:[^\s/:]*:(?!\d+\/)\S{1,256}|[^\s/@]+)(?=@)|(?<!\S)\S+(?=@(?:tcp|unix)\()/g
const ASSIGNED = /(?<=(?:passw(?:or)?d|token|secret|api[-_]?key)=)[^\s&;]+/gi

/** Messages and annotations often quote a connection string. */
const withoutLogins = (text: string): string =>
  text.includes('PRIVATE KEY-----') ? LEFT_OUT : text.replace(URL_LOGIN, LEFT_OUT).replace(ASSIGNED, LEFT_OUT)

/** Deployment tools and agents keep whole manifests and settings in annotations, as JSON. */
const annotationOf = ([key, value]: [string, string]): [string, string] => [
  key,
  CREDENTIAL.test(key) || /^\s*[[{]/.test(value) ? LEFT_OUT : value,
]

/** Returns a copy without literal values of variables and probe headers, arguments, and kubectl's applied manifest. */
export function redact(object: DraftObject): object {
  const { managedFields: _bookkeeping, annotations, ...metadata } = (object.metadata ?? {}) as Record<string, unknown>
  const kept = Object.entries((annotations ?? {}) as Record<string, string>).filter(([key]) => key !== LAST_APPLIED)
  return withoutValues({
    ...object,
    metadata: { ...metadata, annotations: Object.fromEntries(kept.map(annotationOf)) },
  }) as object
}

/** These fields are redacted wherever they stand: in containers, probes and hooks of pods and of pod templates. */
function withoutValues(value: unknown, key = ''): unknown {
  if (typeof value === 'string') return withoutLogins(value)
  if (Array.isArray(value)) {
    if (/(^env|Env)(s|Vars)?$|^httpHeaders$/.test(key)) return value.map(withoutValue)
    if (key === 'args') return value.map(() => LEFT_OUT)
    // The program's name is kept, because a wrong one is a common reason for a crash.
    if (key === 'command') return value.map((word, index) => (index === 0 && !/\s/.test(word) ? word : LEFT_OUT))
    return value.map((item) => withoutValues(item))
  }
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, withoutValues(part, name)]))
}

const withoutValue = (pair: unknown): unknown =>
  isRecord(pair) && 'value' in pair ? { ...pair, value: LEFT_OUT } : pair

/** Only its author knows what a custom resource means, so the names of its kind and its fields decide which texts are left out. */
export function redactCustom(object: DraftObject): object {
  const parts = Object.entries(redact(object)).map(([name, part]) => {
    const isContent = !['apiVersion', 'kind', 'metadata', 'status'].includes(name)
    return [name, withoutCredentials(part, isContent && (CREDENTIAL.test(name) || CREDENTIAL.test(object.kind ?? '')))]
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
      withoutCredentials(part, isSecret || CREDENTIAL.test(labelOf(name))),
    ]),
  )
}
