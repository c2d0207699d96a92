/**
 * Reads YAML as kubectl does, which is neither YAML 1.1 nor 1.2: `yes`/`on` are booleans and `0644` is octal (1.1), while dates
 * and `12:30` stay text. One difference: kubectl reads a lone `y` or `n` as a boolean, and here it stays text.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import {
  Composer,
  type CST,
  type Document,
  type ErrorCode,
  isAlias,
  Lexer,
  LineCounter,
  Parser,
  type Tags,
  visit,
  type YAMLError,
} from 'yaml'
import { MAX_NESTING, TOO_DEEP } from '../../../../base/structure-limits.ts'

const DROPPED_TAGS = new Set(['binary', 'omap', 'pairs', 'set', 'timestamp'].map((name) => `tag:yaml.org,2002:${name}`))
const BOOLEAN_TAG = 'tag:yaml.org,2002:bool'
const TRUE = /^(?:[Yy]es|YES|[Tt]rue|TRUE|[Oo]n|ON)$/
const FALSE = /^(?:[Nn]o|NO|[Ff]alse|FALSE|[Oo]ff|OFF)$/

function kubectlTags(tags: Tags): Tags {
  return tags
    .filter((tag) => typeof tag === 'string' || !(DROPPED_TAGS.has(tag.tag) || tag.format === 'TIME'))
    .map((tag) => {
      if (typeof tag === 'string' || tag.tag !== BOOLEAN_TAG || tag.test === undefined) return tag
      return { ...tag, test: tag.test.test('true') ? TRUE : FALSE }
    })
}

type YamlDocument =
  | {
      readonly valid: true
      readonly value: unknown
      /** The line at which the document's content starts. */
      readonly line: number
      readonly duplicateKeyLines: readonly number[]
    }
  | { readonly valid: false; readonly reason: string }

/** Parsing one MiB takes most of a second, so the parser yields to the event loop after this much text (about 40 ms). */
const TURN_CHARACTERS = 64 * 1024

/** Yields every document of a YAML text in order, including empty ones. */
export async function* readYaml(text: string): AsyncGenerator<YamlDocument, void, undefined> {
  const lines = new LineCounter()
  const parser = new Parser(lines.addNewLine)
  const composer = new Composer({ schema: 'yaml-1.1', merge: true, customTags: kubectlTags, logLevel: 'error' })
  let turnEnds = TURN_CHARACTERS
  for (const document of composer.compose(tokensOf(text, parser, lines))) {
    yield evaluated(document, lines)
    const end = document.range[2]
    if (end < turnEnds) continue
    turnEnds = end + TURN_CHARACTERS
    await nextTurn()
  }
  if (isTooDeep(parser)) yield { valid: false, reason: `line ${lines.linePos(parser.offset).line}: it ${TOO_DEEP}` }
}

/** Each level of nesting keeps at most two tokens of the parser open. */
const isTooDeep = ({ stack }: Parser): boolean => stack.length > 2 * MAX_NESTING

/** Parses the text, and stops where it is nested too deeply, because a megabyte of brackets would take a gigabyte. */
function* tokensOf(text: string, parser: Parser, lines: LineCounter): Generator<CST.Token> {
  lines.addNewLine(0)
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme)
    if (isTooDeep(parser)) return
  }
  yield* parser.end()
}

function evaluated(document: Document.Parsed, lines: LineCounter): YamlDocument {
  const lineAt = (offset: number): number => lines.linePos(offset).line
  // kubectl accepts a repeated key and uses its last value.
  const duplicates = document.errors.filter(({ code }) => code === 'DUPLICATE_KEY')
  const error = document.errors.find(({ code }) => code !== 'DUPLICATE_KEY')
  if (error !== undefined) return { valid: false, reason: `line ${lineAt(error.pos[0])}: ${withoutQuotes(error)}` }
  const line = lineAt((document.contents ?? document).range[0])
  try {
    const duplicateKeyLines = duplicates.map(({ pos }) => lineAt(pos[0]))
    return { valid: true, value: document.toJS({ maxAliasCount: 100 }), line, duplicateKeyLines }
  } catch {
    // `toJS` throws for a bad alias. Its message is not passed on, because it names the alias, which may really be an
    // unquoted password that starts with an asterisk.
    const offset = offsetOfUnknownAlias(document)
    const reason =
      offset === undefined
        ? `line ${line}: the aliases of this document expand too often, or a merge key (<<) is not given a mapping`
        : `line ${lineAt(offset)}: an alias (*name) has no anchor; quote text that starts with *`
    return { valid: false, reason }
  }
}

function offsetOfUnknownAlias(document: Document.Parsed): number | undefined {
  const anchors = new Set<string | undefined>()
  let offset: number | undefined
  visit(document, {
    Node(_key, node) {
      if (!isAlias(node)) anchors.add(node.anchor)
      else if (!anchors.has(node.source)) offset ??= node.range?.[0]
    },
  })
  return offset
}

/** Replacements for the parser's messages that quote the document in mid-sentence, and so could reveal a secret. */
const OWN_MESSAGES: Partial<Record<ErrorCode, string>> = {
  BAD_DIRECTIVE: 'a directive (%) is not valid',
  BAD_DQ_ESCAPE: 'text in double quotes has an invalid escape sequence',
  BAD_SCALAR_START: 'text that starts with a reserved character must be quoted',
  TAG_RESOLVE_FAILED: 'a tag (!name) is not valid here; quote text that starts with !',
}

/**
 * Returns a parser error's message without any text of the document, which may contain a Secret. Most messages quote
 * the document after a colon or on further lines, so those parts are cut off.
 */
function withoutQuotes({ code, message }: YAMLError): string {
  return OWN_MESSAGES[code] ?? message.replace(/(?:(?<=\w): |\n).*/s, '')
}
