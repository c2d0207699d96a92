/**
 * Replaces values that differ between runs with placeholders that preserve identity. A UID gets the same placeholder in all steps of a
 * scenario, and each new resourceVersion of an object gets that object's next placeholder. Placeholders are named after the object, so that
 * one difference does not shift all later ones.
 */

type Json = Record<string, unknown>

const UID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/
const AGE = /^(<unknown>|(\d+[smhdy])+|<invalid>)$/
const CLUSTER_IP = /10\.(\d+)\.(\d+)\.(\d+)/g
/** An object that an error message quotes: escaped JSON. */
const QUOTED_OBJECT = /Invalid value: "\{\\?"apiVersion.*?\}": /g
const TWO_DAYS_MS = 2 * 24 * 3_600_000

export interface NormaliseOptions {
  readonly showsManagedFields: boolean
  /** The URL of the server under test, which appears in addresses that the server generates. */
  readonly url: string
  /** The ports of the scenario's webhooks. */
  readonly ports?: readonly number[]
}

export class Placeholders {
  readonly #options: NormaliseOptions
  readonly #uids = new Map<string, string>()
  readonly #versions = new Map<string, string[]>()
  readonly #generated = new Map<string, string>()
  readonly #addresses = new Map<string, string>()
  readonly #ports = new Map<number, string>()

  constructor(options: NormaliseOptions) {
    this.#options = options
  }

  /** Normalises a parsed response or event. */
  normalise(value: unknown): unknown {
    this.#learn(value)
    return sortFindings(this.#walk(value, ''))
  }

  /** Normalises a response that is not JSON. */
  text(value: string): string {
    return this.#text(value)
  }

  /** Assigns placeholders to UIDs and generated names before any text that contains them is replaced. */
  #learn(value: unknown): void {
    if (Array.isArray(value)) {
      for (const item of value) this.#learn(item)
    } else if (isObject(value)) {
      if (isObject(value['metadata'])) this.#learnMeta(value['metadata'])
      for (const item of Object.values(value)) this.#learn(item)
    }
  }

  #learnMeta(meta: Json): void {
    const { name, uid, generateName } = meta
    if (typeof name === 'string' && typeof generateName === 'string' && isGenerated(name, generateName)) {
      if (!this.#generated.has(name))
        this.#generated.set(name, `${generateName}<generated-${this.#generated.size + 1}>`)
    }
    if (typeof uid === 'string' && !this.#uids.has(uid)) this.#uids.set(uid, this.#uidName(String(name)))
  }

  #uidName(name: string): string {
    const base = this.#generated.get(name) ?? name
    const taken = [...this.#uids.values()]
    for (let n = 1; ; n++) {
      const candidate = n === 1 ? `<uid of ${base}>` : `<uid of ${base}, ${n}>`
      if (!taken.includes(candidate)) return candidate
    }
  }

  #walk(value: unknown, key: string): unknown {
    if (typeof value === 'string') return this.#string(value, key)
    if (typeof value === 'number') return this.#number(value, key)
    if (Array.isArray(value)) return value.map((item) => this.#walk(item, key))
    if (!isObject(value)) return value
    const entries = Object.entries(value).filter(([name]) => this.#isKept(name, value))
    return Object.fromEntries(entries.map(([name, item]) => [this.#text(name), this.#member(value, name, item)]))
  }

  #isKept(name: string, owner: Json): boolean {
    if (name === 'managedFields') return this.#options.showsManagedFields
    // Each server has its own wording for the descriptions of table columns.
    return name !== 'description' || !('format' in owner && 'priority' in owner)
  }

  #member(owner: Json, name: string, item: unknown): unknown {
    if (name === 'resourceVersion' && typeof item === 'string') return this.#version(owner, item)
    if (name === 'managedFields' && Array.isArray(item)) return this.#walk(asWithinOneSecond(item), name)
    if (name === 'serverAddress') return '<address>'
    if (name === 'continue' && typeof item === 'string') return item === '' ? '' : '<continue>'
    return this.#walk(item, name)
  }

  /** A list's version reflects the last write to any object, so it says nothing about the scenario. */
  #version(meta: Json, version: string): string {
    const { uid } = meta
    if (typeof uid !== 'string') return version === '' || version === '0' ? version : '<rv>'
    const known = this.#versions.get(uid) ?? []
    if (!known.includes(version)) known.push(version)
    this.#versions.set(uid, known)
    return `<rv ${known.indexOf(version) + 1}>`
  }

  #string(value: string, key: string): string {
    if (key === 'cells' && AGE.test(value)) return '<age>'
    if (TIME.test(value) && Math.abs(Date.now() - Date.parse(value)) < TWO_DAYS_MS) {
      return value.includes('.') ? '<micro time>' : '<time>'
    }
    return this.#text(value)
  }

  #number(value: number, key: string): unknown {
    if (key !== 'nodePort' && key !== 'healthCheckNodePort') return value
    if (!this.#ports.has(value)) this.#ports.set(value, `<node port ${this.#ports.size + 1}>`)
    return this.#ports.get(value)
  }

  #text(value: string): string {
    let text = value.replaceAll(this.#options.url, '<server>').replaceAll(hostOf(this.#options.url), '<address>')
    for (const port of this.#options.ports ?? []) text = text.replaceAll(`:${port}`, ':<port>')
    for (const [name, placeholder] of this.#generated) text = text.replaceAll(name, placeholder)
    return (
      text
        .replaceAll(UID, (uid) => this.#uids.get(uid) ?? '<unknown uid>')
        .replaceAll(CLUSTER_IP, (address) => this.#address(address))
        .replaceAll(/current: \d+/g, 'current: <rv>')
        .replaceAll(/in record \(\d+\)/g, 'in record (<rv>)')
        // A generated name that was refused does not appear in any metadata.
        .replaceAll(/\bGen-[a-z0-9]{5}\b/g, 'Gen-<generated>')
        .replaceAll(QUOTED_OBJECT, 'Invalid value: <object>: ')
    )
  }

  #address(address: string): string {
    if (!this.#addresses.has(address)) this.#addresses.set(address, `<cluster ip ${this.#addresses.size + 1}>`)
    return this.#addresses.get(address) ?? address
  }
}

/** The real server validates the fields of a custom object in a different order each time. The message repeats the causes. */
function sortFindings(status: unknown): unknown {
  if (!isObject(status) || !isObject(status['details'])) return status
  const { group, causes } = status['details']
  if (!String(group).endsWith('.example.com') || !Array.isArray(causes) || causes.length < 2) return status
  const sorted = causes.map((cause) => JSON.stringify(cause)).sort()
  const message = String(status['message']).replace(/is invalid: \[.*\]$/s, 'is invalid: [<causes>]')
  return { ...status, message, details: { ...status['details'], causes: sorted } }
}

/**
 * Both servers sort managers by operation, by the second of their last write, and then by name. The order thus depends on when a
 * second ends, so it is checked against the times, and then replaced with the order of writes within one second.
 */
function asWithinOneSecond(managers: readonly Json[]): unknown[] {
  const sortedBy = (...fields: string[]): Json[] => {
    const keyOf = (manager: Json): string => fields.map((field) => manager[field] ?? '').join('\0')
    return managers.toSorted((left, right) => Number(keyOf(left) > keyOf(right)) - Number(keyOf(left) < keyOf(right)))
  }
  const names = ['manager', 'apiVersion', 'subresource']
  const isSorted = sortedBy('operation', 'time', ...names).every((manager, index) => manager === managers[index])
  return isSorted ? sortedBy('operation', ...names) : ['<not sorted>', ...managers]
}

function isGenerated(name: string, generateName: string): boolean {
  return name.startsWith(generateName) && name.length === generateName.length + 5
}

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function hostOf(url: string): string {
  return url.replace('https://', '')
}
