/**
 * Reads and parses the files that users supply. On invalid input, the functions throw a `KobeError` with the code
 * `config`. The error names the file, and the line if it is known. It avoids quoting values, which may be credentials.
 */

import { X509Certificate } from 'node:crypto'
import { resolve } from 'node:path'
import { countLines } from '../base/count-lines.ts'
import { codeOf } from '../base/error-code.ts'
import { errorMessage } from '../base/error-message.ts'
import { isRecord } from '../base/is-record.ts'
import { MAX_FILE_BYTES, overTheLimit } from '../base/size-limits.ts'
import { type Excess, jsonExcess } from '../base/structure-limits.ts'
import { decodeText } from '../base/text-encoding.ts'
import { isTooLarge, readBoundedFile } from '../net/bounded-read.ts'
import { shownPath } from '../net/shown-path.ts'
import { KobeError } from './errors.ts'

export interface UserFile {
  /** The name of the file in error messages, such as `--ca ./ca.pem`. */
  readonly name: string
  readonly text: string
  /** If `text` is only a part of the file, the number of lines before it. */
  readonly linesBefore?: number
}

export type FieldPath = readonly (string | number)[]

export interface ParsedFile {
  readonly value: Readonly<Record<string, unknown>>
  /** Returns the error for a field, with its line: `mistake(['spec', 'size'], 'must be a number')`. */
  mistake(path: FieldPath, problem: string, fix?: string): KobeError
}

interface ReadOptions {
  /** The option or variable that names the file. */
  readonly flag?: string
  readonly cwd?: string
  /** The size limit of the file. Defaults to `MAX_FILE_BYTES`. */
  readonly maxBytes?: number
}

export function tooLarge(what: string, maxBytes: number, fix = 'check that it is the right file'): KobeError {
  return new KobeError('config', `${what} is ${overTheLimit(maxBytes)}`, { fix })
}

const STDIN = 0

const nameOf = (flag: string | undefined, path: string): string =>
  [flag, path === '-' ? 'stdin' : path].filter(Boolean).join(' ')

function unreadable(path: string, { flag, cwd }: { flag: string | undefined; cwd: string }, cause: unknown): KobeError {
  const shown = shownPath(path, cwd)
  // The system's error quotes the path too.
  const details =
    shown === path
      ? { why: errorMessage(cause), fix: 'check the path and its permissions', cause }
      : { why: codeOf(cause), fix: 'give the path of a file, and not its content' }
  return new KobeError('config', `${nameOf(flag, shown)} cannot be read`, details)
}

/** Reads UTF-8 or UTF-16, with or without a byte order mark, and turns CRLF into LF. The path `-` means stdin. */
export function readUserFile(path: string, { flag, cwd = '.', maxBytes = MAX_FILE_BYTES }: ReadOptions = {}): UserFile {
  const name = nameOf(flag, path)
  let bytes: Buffer
  try {
    bytes = readBoundedFile(path === '-' ? STDIN : resolve(cwd, path), maxBytes)
  } catch (cause) {
    if (isTooLarge(cause)) throw tooLarge(name, maxBytes)
    throw unreadable(path, { flag, cwd }, cause)
  }
  const text = decodeText(bytes).text.replace(/\r\n?/g, '\n')
  if (path !== '-' || text.trim() !== '') return { name, text }
  throw new KobeError('config', `there is nothing on stdin${flag === undefined ? '' : ` for ${flag}`}`, {
    fix: 'check that the command before the pipe succeeds and prints something',
  })
}

export const lineAt = ({ text, linesBefore = 0 }: UserFile, offset: number): number =>
  linesBefore + 1 + countLines(text.slice(0, offset))

/** Throws if the check of a file's depth and number of items has found an excess. */
export function refuseExcess(file: UserFile, excess: Excess | undefined): void {
  if (excess === undefined) return
  throw new KobeError('config', `${file.name} ${excess.problem}`, {
    why: `the limit is passed in line ${lineAt(file, excess.offset)}`,
    fix: 'check that it is the right file, or split it',
  })
}

export function syntaxError({ name }: UserFile, line: number, problem: string): KobeError {
  return new KobeError('config', `${name} cannot be parsed`, {
    why: `line ${line}: ${problem}`,
    fix: 'correct that line',
  })
}

export function parsedFile(file: UserFile, value: unknown, offsetOf: (path: FieldPath) => number): ParsedFile {
  if (!isRecord(value)) {
    const problem = file.text.trim() === '' ? 'is empty' : 'does not contain an object'
    throw new KobeError('config', `${file.name} ${problem}`, { fix: 'check that it is the right file' })
  }
  return {
    value,
    mistake: (path, problem, fix = 'correct that line') =>
      new KobeError('config', `${file.name}, line ${lineAt(file, offsetOf(path))}: ${path.join('.')} ${problem}`, {
        fix,
      }),
  }
}

/** Returns the mapping at `path`, which is empty if the file has none. */
export function mappingAt(file: ParsedFile, path: FieldPath): ParsedFile['value'] {
  const value = path.reduce<unknown>((parent, key) => (isRecord(parent) ? parent[key] : undefined), file.value) ?? {}
  if (!isRecord(value)) throw file.mistake(path, 'must be a mapping of fields')
  return value
}

/**
 * Returns the approximate offset of a field in the text. The JSON and TOML parsers keep no positions, so this searches
 * for each key of the path after the previous one.
 */
function searchKeys(text: string, path: FieldPath): number {
  return path.reduce<number>((from, key) => {
    const literal = String(key).replace(/\W/g, '\\$&')
    return from + Math.max(0, text.slice(from).search(new RegExp(`(?<![\\w/-])${literal}["']?\\s*[:=.\\]]`)))
  }, 0)
}

export function parseJson(file: UserFile): ParsedFile {
  const { text } = file
  refuseExcess(file, jsonExcess(text))
  let value: unknown
  try {
    value = text.trim() === '' ? undefined : JSON.parse(text)
  } catch {
    throw syntaxError(file, lineAt(file, jsonErrorOffset(text)), 'this is not valid JSON')
  }
  return parsedFile(file, value, (path) => searchKeys(text, path))
}

/**
 * Returns the offset of the syntax error in invalid JSON. V8 gives no position for an unexpected token, so this bisects
 * for the longest prefix that could still be continued as valid JSON.
 */
function jsonErrorOffset(text: string): number {
  let valid = 0
  let invalid = text.trimEnd().length
  while (invalid - valid > 1) {
    const middle = Math.floor((valid + invalid) / 2)
    if (isStartOfJson(text.slice(0, middle))) valid = middle
    else invalid = middle
  }
  return valid
}

function isStartOfJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch (error) {
    return new RegExp(`end of JSON input|at position ${text.length}\\b`).test(String(error))
  }
}

export async function parseToml(file: UserFile): Promise<ParsedFile> {
  const { parse, TomlError } = await import('smol-toml')
  try {
    return parsedFile(file, parse(file.text), (path) => searchKeys(file.text, path))
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    throw syntaxError(file, error.line, error.message.split('\n', 1).join().replace('Invalid TOML document: ', ''))
  }
}

/** Validates the certificates in a PEM file and returns only those, because a combined file also contains the private key. */
export function parseCertificates(file: UserFile): string {
  const blocks = [
    ...file.text.matchAll(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*(?:-----END [\w ]+-----)?/g),
  ]
  if (blocks.length === 0) {
    throw new KobeError('config', `${file.name} ${file.text.trim() === '' ? 'is empty' : 'has no PEM certificate'}`, {
      fix: 'use a file with a -----BEGIN CERTIFICATE----- line; `openssl x509 -inform der -in <file>` converts a binary one',
    })
  }
  const pems = blocks.map(({ 0: block, index }) => {
    // The indentation is removed, because a certificate that was copied out of a manifest is indented.
    const pem = `${block.replace(/\s*\n\s*/g, '\n')}\n`
    try {
      new X509Certificate(pem)
    } catch {
      throw syntaxError(file, lineAt(file, index), 'the certificate that starts here is incomplete or damaged')
    }
    return pem
  })
  return pems.join('')
}

/**
 * Returns the trimmed token, and rejects one that is not a valid header value. The request would otherwise fail later,
 * with the token in the error message.
 */
export function parseToken({ name, text }: UserFile): string {
  const token = text.trim()
  if (/^[\x21-\x7e]+$/.test(token)) return token
  throw new KobeError('config', 'the token is empty or contains invalid characters', {
    why: `it comes from ${name}`,
    fix: 'give the token alone, on one line',
  })
}
