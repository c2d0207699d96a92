/** Converts YAML to JSON and back. */

import type { Document, LineCounter, ScalarTag } from 'yaml'
import { ExactInteger, parseExactJson, rawJSON } from '../schema/exact-integer.ts'
import { MAX_DEPTH } from '../schema/json.ts'

/** The limit on simultaneously open parser tokens. Each nesting level uses at most two. */
const MAX_OPEN = 3 * MAX_DEPTH

type Yaml = typeof import('yaml')

const scalar = (type: string, test: RegExp, resolve: (text: string) => unknown): ScalarTag => ({
  tag: `tag:yaml.org,2002:${type}`,
  default: true,
  test,
  resolve,
})

function integerOf(text: string): bigint {
  const size = BigInt(text.replace(/^[-+]|_/g, '').replace(/^0(?=\d)/, '0o'))
  return text.startsWith('-') ? -size : size
}

/**
 * The YAML 1.1 forms of booleans and integers, such as `yes` and `0755`. kube-apiserver accepts these, but not that
 * version's dates or its numbers with colons.
 */
const GO_SCALARS = [
  scalar('bool', /^(?:[yY]|[yY]es|YES|[oO]n|ON)$/, () => true),
  scalar('bool', /^(?:[nN]|[nN]o|NO|[oO]ff|OFF)$/, () => false),
  scalar(
    'int',
    /^[-+]?(?:0[0-7_]*|[1-9][\d_]*|0[bB][01][01_]*|0[oO][0-7][0-7_]*|0[xX][\da-fA-F][\da-fA-F_]*)$/,
    integerOf,
  ),
]

export type Direction = 'toJson' | 'fromJson'

/** @throws Error if the text is invalid. For a YAML syntax error, the message includes the line. */
export async function convert(direction: Direction, text: string): Promise<string> {
  // The library is imported on demand, because pool members run from one bundled file, where a static import would load
  // it at every start. The default export is used because the library's file in Kobe's package has no named exports.
  const { default: yaml } = await import('yaml')
  if (direction === 'toJson')
    return JSON.stringify(parse(yaml, text), (_key, value) =>
      typeof value === 'bigint' ? rawJSON(String(value)) : value,
    )
  return yaml.stringify(
    parseExactJson(text),
    (_key, value) => (value instanceof ExactInteger ? BigInt(String(value)) : value),
    // This option quotes strings such as `yes`, which Go's YAML 1.1 parser would read as another type.
    { compat: 'yaml-1.1' },
  )
}

function parse(yaml: Yaml, text: string): unknown {
  const lines = new yaml.LineCounter()
  const document = compose(yaml, text, lines)
  const [error] = document.errors
  if (error !== undefined) throw new Error(at(error.message, error.pos[0], lines))
  refuseDuplicates(yaml, document, lines)
  // The number of aliases is limited, because they can expand a small text to gigabytes.
  return document.toJS({ maxAliasCount: 100 })
}

function compose(yaml: Yaml, text: string, lines: LineCounter): Document.Parsed {
  lines.addNewLine(0)
  const parser = new yaml.Parser(lines.addNewLine)
  // `uniqueKeys` is off because the library's check takes quadratic time.
  const composer = new yaml.Composer({
    version: '1.2',
    merge: true,
    uniqueKeys: false,
    intAsBigInt: true,
    customTags: (tags) => [...GO_SCALARS, ...tags],
  })
  const documents: Document.Parsed[] = []
  for (const lexeme of new yaml.Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) documents.push(...composer.next(token))
    if (parser.stack.length > MAX_OPEN) throw new Error(`exceeded max depth of ${MAX_DEPTH}`)
  }
  for (const token of parser.end()) documents.push(...composer.next(token))
  documents.push(...composer.end(true, text.length))
  const [first, second] = documents
  if (first === undefined) throw new Error('there is no document')
  if (second !== undefined) throw new Error(at('there is more than one document', second.range[0], lines))
  return first
}

function refuseDuplicates({ visit, isScalar, isNode }: Yaml, document: Document.Parsed, lines: LineCounter): void {
  visit(document, {
    Map(_key, map) {
      const names = new Set<unknown>()
      for (const { key } of map.items) {
        const name = isScalar(key) ? key.value : key
        const start = (isNode(key) && key.range?.[0]) || 0
        if (names.has(name)) throw new Error(at(`key "${name}" already set in map`, start, lines))
        names.add(name)
      }
    },
  })
}

function at(message: string, offset: number, lines: LineCounter): string {
  return `line ${lines.linePos(offset).line}: ${message}`
}
