/**
 * Parses a JSON body. It rejects two things that `JSON.parse` would silently alter: duplicate keys, and numbers that
 * are too large to be kept exactly.
 */
import { ApiError, invalidRequest } from '../errors.ts'

/** The maximum nesting of a body. A much deeper one could overflow the stack in later recursive processing. */
const DEEPEST = 64
/**
 * The maximum number of fields in a body, because objects with very many fields are slow to build and to copy. A
 * lease's `metadata` is only stored and may have more, so that it reaches its size limit first.
 */
const MAX_FIELDS = { request: 5_000, metadata: 50_000 } as const

/** Parses a request's body. @throws ApiError `invalid_json`, or `invalid_request` if the body has too many fields. */
export function parseStrictJson(text: string): unknown {
  // The check comes first, so that a body that is too deep or too wide is never parsed.
  checkText(text)
  return parse(text)
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    throw new ApiError('invalid_json', { detail: error instanceof Error ? error.message : '', field: 'body' })
  }
}

interface Level {
  /** The keys that this object has had so far. It is absent until the first key. */
  keys?: Set<string>
  /** The key or index that is being read. */
  at: string | number
  /** True if the next string is a key rather than a value. */
  expectsKey: boolean
}

/**
 * Scans a body for duplicate keys, numbers that are too large, and too many levels or fields. It runs before parsing,
 * so the text may be invalid JSON.
 */
function checkText(text: string): void {
  const levels: Level[] = []
  const fields = { request: 0, metadata: 0 }
  let place = 0
  while (place < text.length) {
    const char = text[place] ?? ''
    if (char === '"') place = readString(text, place, levels)
    else if (char === '-' || (char >= '0' && char <= '9')) place = readNumber(text, place, levels)
    else {
      moveOn(char, levels, fields)
      place += 1
    }
  }
}

type FieldCounts = Record<keyof typeof MAX_FIELDS, number>

function countField(fields: FieldCounts, levels: readonly Level[]): void {
  const part = levels[0]?.at === 'metadata' ? 'metadata' : 'request'
  fields[part] += 1
  if (fields[part] <= MAX_FIELDS[part]) return
  const field = part === 'metadata' ? part : 'body'
  throw invalidRequest(field, `${field} has more than ${MAX_FIELDS[part]} fields`)
}

function moveOn(char: string, levels: Level[], fields: FieldCounts): void {
  const level = levels.at(-1)
  if (char === ':') countField(fields, levels)
  else if (char === '{' || char === '[') enter(char, levels)
  else if (char === '}' || char === ']') levels.pop()
  else if (char === ',' && level !== undefined) {
    if (typeof level.at === 'number') level.at += 1
    else level.expectsKey = true
  }
}

function enter(char: '{' | '[', levels: Level[]): void {
  if (levels.length >= DEEPEST) refuse(levels, `is nested deeper than ${DEEPEST} levels`)
  levels.push(char === '{' ? { at: '', expectsKey: true } : { at: 0, expectsKey: false })
}

/** Skips a string, and refuses it if it is a duplicate key. Returns the index after the string. */
function readString(text: string, start: number, levels: Level[]): number {
  let end = start + 1
  while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1
  const level = levels.at(-1)
  if (!level?.expectsKey) return end + 1
  // Escapes are decoded first, because "a" and "\u0061" are the same key.
  const key = String(parse(text.slice(start, end + 1)))
  level.at = key
  level.expectsKey = false
  level.keys ??= new Set()
  if (level.keys.has(key)) refuse(levels, 'stands twice')
  level.keys.add(key)
  return end + 1
}

const NUMBER = /-?\d+(\.\d+)?([eE][+-]?\d+)?/y
/**
 * Matches a number with at most 15 integer digits and no exponent, which needs no check. A body can contain half a
 * million numbers, so these are skipped without an allocation.
 */
const SHORT_NUMBER = /-?\d{1,15}(?:\.\d+)?(?![\d.eE])/y

function readNumber(text: string, start: number, levels: Level[]): number {
  SHORT_NUMBER.lastIndex = start
  if (SHORT_NUMBER.test(text)) return SHORT_NUMBER.lastIndex
  NUMBER.lastIndex = start
  const [literal = '', fraction, exponent] = NUMBER.exec(text) ?? ['0']
  const value = Number(literal)
  const inexact = fraction === undefined && exponent === undefined && !Number.isSafeInteger(value)
  if (!Number.isFinite(value) || inexact) {
    refuse(levels, `is a number that cannot be kept exactly; send it as text, or between -(2^53 - 1) and 2^53 - 1`)
  }
  return start + Math.max(1, literal.length)
}

function refuse(levels: readonly Level[], problem: string): never {
  const path = levels.map(({ at }) => at).filter((at) => at !== '')
  const shown = path.slice(0, 8).join('.').slice(0, 120)
  const field = shown === '' ? 'body' : shown
  throw new ApiError('invalid_json', {
    error: 'The body is not JSON that can be read one way only',
    detail: `${field} ${problem}`,
    field,
  })
}
