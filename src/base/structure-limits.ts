/**
 * Checks the depth and the number of items of YAML and JSON before it is parsed. A limit on bytes is not enough: 4 MiB
 * of brackets or of one-digit items take the YAML parser half a minute and most of a gigabyte.
 */
import { countLines } from './count-lines.ts'

/** The deepest CustomResourceDefinitions of popular charts have about 40 levels. */
export const MAX_NESTING = 200
/** The keys and list entries of a YAML file. A kubeconfig with 1,000 contexts has about 15,000. */
const MAX_YAML_ITEMS = 200_000
/** This catches what is no item, such as blank lines and comments. An ordinary item has fewer than ten tokens. */
const MAX_YAML_TOKENS = 2_000_000
/** JSON is parsed natively, which costs a small part of the time and memory of YAML. */
const MAX_JSON_ITEMS = 1_000_000

export interface Excess {
  /** The offset in the text at which the limit is passed. */
  readonly offset: number
  /** What is wrong, worded to follow the name of the file. */
  readonly problem: string
}

export const TOO_DEEP = `is nested deeper than the limit of ${MAX_NESTING} levels`

const tooMany = (limit: number, what: string): string =>
  `has more ${what} than the limit of ${limit.toLocaleString('en-US')}`

/** The most documents in a file of which only some are parsed. */
export const MAX_YAML_DOCUMENTS = 200_000
export const TOO_MANY_DOCUMENTS = tooMany(MAX_YAML_DOCUMENTS, 'documents')

const TOO_MANY_TOKENS = tooMany(MAX_YAML_TOKENS, 'lines and YAML tokens')

/** The lexer's markers for the start of a document, the end of a broken flow collection, and a scalar. They are not part of the text. */
const MARKER = { document: '\x02', flowEnd: '\x18', scalar: '\x1f' }

const MARKERS = Object.values(MARKER)

/** Follows the nesting of YAML from token to token, and counts its items. */
class YamlShape {
  items = 0
  /** The tokens so far. A scalar of several lines counts once for each line. */
  tokens = 0
  /** The offset of the next token. */
  offset = 0
  #lineStart = 0
  #isScalarNext = false
  /** The columns of the open block collections. */
  readonly #blocks: number[] = []
  /** The opening brackets of the open flow collections. */
  #flows: string[] = []
  /** The column at which the current key began. */
  #keyColumn: number | undefined

  get depth(): number {
    return this.#blocks.length + this.#flows.length
  }

  take(token: string): void {
    const isScalar = this.#isScalarNext
    this.#isScalarNext = !isScalar && token === MARKER.scalar
    if (!isScalar && MARKERS.includes(token)) {
      if (token === MARKER.flowEnd) this.#flows = []
      return
    }
    this.#followBlock(isScalar ? 'text' : token, this.offset - this.#lineStart)
    if (!isScalar) this.#followFlow(token)
    const lines = countLines(token)
    if (lines > 0) this.#lineStart = this.offset + token.lastIndexOf('\n') + 1
    if (token.endsWith('\n')) this.#keyColumn = undefined
    this.tokens += Math.max(1, lines)
    this.offset += token.length
  }

  #followBlock(token: string, column: number): void {
    if (token === ':') this.#addEntry(this.#keyColumn ?? column)
    else if (token === '-' || token === '?') this.#addEntry(column)
    else if (token[0] !== ' ') this.#keyColumn ??= column
  }

  #followFlow(token: string): void {
    if (token === '[' || token === '{') this.#flows.push(token)
    if (token === ']' || token === '}') this.#flows.pop()
    // The entries of a mapping are counted at their colons.
    if ((token === '[' || token === ',') && this.#flows.at(-1) === '[') this.items += 1
  }

  #addEntry(column: number): void {
    this.items += 1
    if (this.#flows.length > 0) return
    while ((this.#blocks.at(-1) ?? -1) >= column) this.#blocks.pop()
    this.#blocks.push(column)
    this.#keyColumn = undefined
  }
}

/**
 * Returns the first limit that a YAML text passes. It uses the `yaml` library's `Lexer`, which needs no
 * memory and knows that a bracket in a quoted or block scalar is only text.
 */
export function yamlExcess(text: string, lexer: { lex(text: string): Iterable<string> }): Excess | undefined {
  // Each line counts as a token, and the lexer would take seconds to reach the limit in a file of blank lines.
  const offset = offsetOfLineBreak(text, MAX_YAML_TOKENS + 1)
  if (offset !== undefined) return { offset, problem: TOO_MANY_TOKENS }
  const shape = new YamlShape()
  for (const token of lexer.lex(text)) {
    const { offset } = shape
    shape.take(token)
    const problem = yamlProblem(shape)
    if (problem !== undefined) return { offset, problem }
  }
  return undefined
}

function yamlProblem({ depth, items, tokens }: YamlShape): string | undefined {
  if (depth > MAX_NESTING) return TOO_DEEP
  if (items > MAX_YAML_ITEMS) return tooMany(MAX_YAML_ITEMS, 'keys and list entries')
  return tokens > MAX_YAML_TOKENS ? TOO_MANY_TOKENS : undefined
}

function offsetOfLineBreak(text: string, nth: number): number | undefined {
  let offset = -1
  for (let count = 0; count < nth; count += 1) {
    offset = text.indexOf('\n', offset + 1)
    if (offset < 0) return undefined
  }
  return offset
}

/** Returns the first limit that a JSON text passes. Invalid JSON is left to the parser. */
export function jsonExcess(text: string): Excess | undefined {
  let depth = 0
  let items = 0
  let isInString = false
  for (const { 0: token, index: offset } of text.matchAll(/\\.|["[\]{},]/g)) {
    if (token === '"') isInString = !isInString
    if (isInString || token === '"') continue
    depth += Number('[{'.includes(token)) - Number(']}'.includes(token))
    items += Number('[{,'.includes(token))
    if (depth > MAX_NESTING) return { offset, problem: TOO_DEEP }
    if (items > MAX_JSON_ITEMS) return { offset, problem: tooMany(MAX_JSON_ITEMS, 'keys and list entries') }
  }
  return undefined
}
