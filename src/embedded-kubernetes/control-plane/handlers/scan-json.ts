/**
 * Scans a JSON text before it is parsed, to find duplicate fields and excessive nesting. `JSON.parse` cannot pause, is
 * slow on deep nesting, and silently keeps the last of two fields with the same name. The scan can pause, and the text
 * need not be valid.
 */

import type { Steps } from '../../../base/steps.ts'
import { badRequest } from '../errors.ts'
import { MAX_DEPTH } from '../schema/json.ts'

export interface ScannedJson {
  /**
   * The duplicate fields in the order of the text, keyed by a path such as `spec.containers[0].name`. Each value is a
   * function that reports whether the field at another path comes before the duplicate.
   */
  readonly duplicates: ReadonlyMap<string, (path: string) => boolean>
  /** True if the text is empty, or ends inside a string, an object or an array. */
  readonly truncated: boolean
}

interface Level {
  /** The field names seen so far in this object, each with its first position in the text. It is absent for an array. */
  readonly names?: Map<string, number>
  /** The name or the index of the value that is being read. */
  at: string | number
}

const QUOTE = 0x22
const COMMA = 0x2c
const BACKSLASH = 0x5c
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
const OPEN_ARRAY = 0x5b
const CLOSE_ARRAY = 0x5d

const CHARACTERS_PER_STEP = 32 * 1024
/** The maximum number of duplicate fields that are reported to the client. */
const MAX_DUPLICATES = 100

/** @throws ApiError 400 if the text is nested too deeply. */
export function scanJson(text: string): Steps<ScannedJson> {
  return new Scan(text).run()
}

class Scan {
  readonly #text: string
  readonly #duplicates = new Map<string, (path: string) => boolean>()
  readonly #repeated = new Set<number>()
  readonly #stack: Level[] = []
  #at = 0
  /** True if the next string is a field's name and not a value. */
  #expectName = false

  constructor(text: string) {
    this.#text = text
  }

  *run(): Steps<ScannedJson> {
    const { length } = this.#text
    while (this.#at < length) {
      this.#scanUpTo(Math.min(length, this.#at + CHARACTERS_PER_STEP))
      yield
    }
    // An unterminated string leaves the position beyond the end of the text.
    const truncated = this.#at > length || this.#stack.length > 0 || this.#text.trim() === ''
    return { duplicates: this.#duplicates, truncated }
  }

  #scanUpTo(end: number): void {
    for (; this.#at < end; this.#at += 1) this.#step(this.#text.charCodeAt(this.#at))
  }

  #step(code: number): void {
    if (code === QUOTE) this.#string()
    else if (code === OPEN_OBJECT) this.#open({ names: new Map(), at: '' })
    else if (code === OPEN_ARRAY) this.#open({ at: 0 })
    else if (code === CLOSE_OBJECT || code === CLOSE_ARRAY) this.#close()
    else if (code === COMMA) this.#comma()
  }

  #close(): void {
    this.#stack.pop()
    this.#expectName = false
  }

  #open(level: Level): void {
    if (this.#stack.length >= MAX_DEPTH) throw badRequest(`the body nests deeper than ${MAX_DEPTH} levels`)
    this.#stack.push(level)
    this.#expectName = level.names !== undefined
  }

  #comma(): void {
    const level = this.#stack.at(-1)
    if (typeof level?.at === 'number') level.at += 1
    this.#expectName = level?.names !== undefined
  }

  #string(): void {
    const start = this.#at
    let end = this.#text.indexOf('"', start + 1)
    while (end >= 0 && isEscaped(this.#text, end)) end = this.#text.indexOf('"', end + 1)
    if (end < 0) end = this.#text.length
    this.#at = end
    const level = this.#stack.at(-1)
    if (!this.#expectName || level?.names === undefined) return
    this.#expectName = false
    level.at = nameOf(this.#text.slice(start + 1, end))
    const first = level.names.get(level.at)
    if (first === undefined) level.names.set(level.at, start)
    else if (this.#repeated.size < MAX_DUPLICATES && !this.#repeated.has(first)) this.#duplicate(first, start)
  }

  #duplicate(first: number, position: number): void {
    this.#repeated.add(first)
    const levels = this.#stack.map((level) => ({ ...level }))
    const path = levels.map(partOf).join('').replace(/^\./, '')
    this.#duplicates.set(path, (other) => isBefore(`.${other}`, levels, position))
  }
}

const partOf = ({ at }: Level): string => (typeof at === 'number' ? `[${at}]` : `.${at}`)

/**
 * Returns true if the field at `path` comes before `position` in the text. `levels` are the objects and arrays that
 * were open at that position, and the first one where the path differs decides.
 */
function isBefore(path: string, levels: readonly Level[], position: number): boolean {
  let rest = path
  for (const level of levels) {
    const [part = '', name = ''] = /^[.[]([^.[\]]*)\]?/.exec(rest) ?? []
    if (part !== partOf(level)) {
      return typeof level.at === 'number' ? Number(name) < level.at : (level.names?.get(name) ?? position) < position
    }
    rest = rest.slice(part.length)
  }
  return rest === ''
}

function isEscaped(text: string, at: number): boolean {
  let start = at
  while (text.charCodeAt(start - 1) === BACKSLASH) start -= 1
  return (at - start) % 2 === 1
}

/**
 * Decodes the escapes in a field name, so that `"a"` and `"\u0061"` count as the same name. An invalid escape is left
 * for the parser to report.
 */
function nameOf(raw: string): string {
  if (!raw.includes('\\')) return raw
  try {
    return JSON.parse(`"${raw}"`) as string
  } catch {
    return raw
  }
}
