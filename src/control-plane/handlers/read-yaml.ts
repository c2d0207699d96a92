/** YAML as plain data, read in parts: a megabyte of it takes most of a second. */
import type { Document, LineCounter } from 'yaml'
import { MAX_DEPTH } from '../schema/json.ts'
import { inTurns } from '../turns.ts'

/** So many words and signs take some milliseconds. */
const PART = 2000
/** Tokens that are open at one place: a level takes two at most. */
const MAX_OPEN = 3 * MAX_DEPTH

type Yaml = typeof import('yaml')

/** @throws Error that says what is wrong, and where */
export async function readYaml(text: string): Promise<unknown> {
  // Members start from one bundled file, where a static import would load the library at every start.
  return await inTurns(steps(await import('yaml'), text))
}

function* steps(yaml: Yaml, text: string): Generator<void, unknown> {
  const lines = new yaml.LineCounter()
  const document = yield* compose(yaml, text, lines)
  yield
  const [error] = document.errors
  if (error !== undefined) throw new Error(at(error.message, error.pos[0], lines))
  refuseDuplicates(yaml, document, lines)
  yield
  // Aliases can multiply a small text into gigabytes.
  return document.toJS({ maxAliasCount: 100 })
}

function* compose(yaml: Yaml, text: string, lines: LineCounter): Generator<void, Document.Parsed> {
  lines.addNewLine(0)
  const parser = new yaml.Parser(lines.addNewLine)
  // The library would compare each key with all others.
  const composer = new yaml.Composer({ version: '1.2', merge: true, uniqueKeys: false })
  const documents: Document.Parsed[] = []
  let read = 0
  for (const lexeme of new yaml.Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) documents.push(...composer.next(token))
    read += 1
    if (read % PART === 0) yield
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
