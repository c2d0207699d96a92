/** Parses the parameters of a CloudStack request and checks them against those that its command declares. Names are case-insensitive. */
import { invalidParameter } from './errors.ts'

export interface ParameterSpec {
  readonly type: 'uuid' | 'string' | 'boolean' | 'integer' | 'list' | 'map'
  readonly description: string
  readonly required?: boolean
}
export type ParameterSpecs = Readonly<Record<string, ParameterSpec>>

/** The parameters that every command accepts. CloudStack's CLI, CloudMonkey, applies `filter` and `exclude` itself but also sends them. */
const COMMON = ['command', 'apikey', 'signature', 'signatureversion', 'expires', 'response', '_', 'filter', 'exclude']
const MAP_ENTRY = /^(\w+)\[(\d{1,4})\]\.(\w+)$/
const MAX_VALUE_LENGTH = 20_000

export class CommandParameters {
  readonly #values = new Map<string, string>()

  /**
   * Refuses unknown parameters, which CloudStack would only log, so that a misspelt `maxunavailable` or `cancelrollout`
   * is not ignored. This also protects the signature: names are signed without encoding, so a name that contains `=`
   * and `&` could replace two signed parameters with one.
   */
  constructor(received: URLSearchParams, specs: ParameterSpecs) {
    for (const [sent, value] of received) {
      const name = sent.toLowerCase()
      if (this.#values.has(name)) throw invalidParameter(name, 'is given twice')
      if (value.length > MAX_VALUE_LENGTH) throw invalidParameter(name, `is longer than ${MAX_VALUE_LENGTH} characters`)
      requireDeclared(name, specs)
      this.#values.set(name, value)
    }
    const missing = Object.keys(specs).find((name) => specs[name]?.required && !this.#values.get(name))
    if (missing !== undefined) throw invalidParameter(missing, 'is required')
  }

  text(name: string): string | undefined {
    return this.#values.get(name)
  }

  flag(name: string): boolean {
    const value = this.text(name)?.toLowerCase() ?? 'false'
    if (value !== 'true' && value !== 'false') throw invalidParameter(name, 'must be true or false')
    return value === 'true'
  }

  count(name: string): number | undefined {
    const value = this.text(name)
    return value === undefined ? undefined : parseCount(name, value)
  }

  /** Returns the entries of a map parameter, which is sent as `name[0].key=value`. The result has one map for each index. */
  entries(name: string): ReadonlyMap<string, string>[] {
    const byIndex = new Map<string, Map<string, string>>()
    for (const [sent, value] of this.#values) {
      const [, base, index = '', key = ''] = MAP_ENTRY.exec(sent) ?? []
      if (base === name) byIndex.set(index, (byIndex.get(index) ?? new Map()).set(key, value))
    }
    return [...byIndex.values()]
  }
}

function requireDeclared(name: string, specs: ParameterSpecs): void {
  if (COMMON.includes(name)) return
  const base = MAP_ENTRY.exec(name)?.[1] ?? name
  if (!Object.hasOwn(specs, base))
    throw invalidParameter(name, `unknown parameter; this command takes ${Object.keys(specs).join(', ')}`)
  const isMap = specs[base]?.type === 'map'
  if (isMap === (base === name)) throw invalidParameter(base, isMap ? `write ${base}[0].KEY=VALUE` : 'is not a map')
}

export function parseCount(name: string, value: string): number {
  if (!/^[1-9]\d{0,4}$/.test(value)) throw invalidParameter(name, 'must be a whole number from 1 to 99999')
  return Number(value)
}

export const parseList = (value: string): string[] =>
  [...new Set(value.split(',').map((item) => item.trim()))].filter((item) => item !== '')
