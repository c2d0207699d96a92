/**
 * Changes top-level fields of a YAML file by splicing its text, which keeps its comments and the layout of the other
 * fields. A JSON file is serialized again as a whole.
 */
import { isDeepStrictEqual } from 'node:util'
import { isMap, isNode, isSeq, Lexer, type Pair, stringify, type YAMLSeq } from 'yaml'
import { KobeError } from './errors.ts'
import type { UserFile } from './user-file.ts'
import { parseYaml } from './user-yaml.ts'

type Fields = Readonly<Record<string, unknown>>

interface Splice {
  readonly from: number
  readonly to: number
  readonly text: string
}

/** Serializes a value so that it is also valid YAML 1.1, which kubectl reads. In that version an unquoted `no` is a boolean. */
const yamlOf = (value: unknown): string =>
  stringify(value, { lineWidth: 0, compat: 'yaml-1.1', indentSeq: false, aliasDuplicateObjects: false })

export const commentsIn = (text: string): string[] => [...new Lexer().lex(text)].filter((token) => token[0] === '#')

const linesOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('')

/**
 * Returns the file's text, edited so that it parses as `after`. `after` must have every top-level field of the file. A
 * list may lose items, and gain items at its end.
 * @throws KobeError with the code `file` if the edited text would not parse as `after`.
 */
export async function editYaml(file: UserFile, after: Fields): Promise<string> {
  const text = commentsOnly(file.text) ? `${ended(file.text)}${yamlOf(after)}` : await spliced(file, after)
  const check = await parseYaml({ ...file, text }).catch(() => undefined)
  if (isDeepStrictEqual(check?.value, after)) return text
  throw new KobeError('file', `${file.name} cannot be changed without damaging it`, {
    why: 'its lists use YAML features such as anchors',
    fix: 'use another file, or rewrite this one with `kubectl config view --raw`',
  })
}

export const commentsOnly = (text: string): boolean => /^\s*$/.test(text.replace(/#.*|^---/gm, ''))

const ended = (text: string): string => (text === '' || text.endsWith('\n') ? text : `${text}\n`)

async function spliced(file: UserFile, after: Fields): Promise<string> {
  const text = ended(file.text)
  const { value: before, document } = await parseYaml({ ...file, text })
  const root = document.contents
  if (!isMap(root) || root.flow) {
    const indent = /\n([ \t]+)"/.exec(text)?.[1] ?? 2
    return linesOf([...commentsIn(text), JSON.stringify(after, null, indent)])
  }
  const [start, end] = rangeOf(root)
  const indent = ' '.repeat(start - lineStart(text, start))
  const splices = Object.entries(after).flatMap(([name, value]): Splice[] => {
    if (isDeepStrictEqual(before[name], value)) return []
    const pair = root.items.find(({ key }) => String(key) === name)
    const field = indented(yamlOf({ [name]: value }), indent)
    if (pair === undefined) return [{ from: lineEnd(text, end), to: lineEnd(text, end), text: field }]
    const keepsList = isSeq(pair.value) && !pair.value.flow && Array.isArray(value) && value.length > 0
    return keepsList
      ? changeList(text, pair.value as YAMLSeq, before[name] as unknown[], value)
      : [put(text, pair, field)]
  })
  const eol = text.includes('\r\n') ? '\r\n' : '\n'
  // If the file ends with a list, new items and new fields are inserted at the same offset. The items must come first.
  const isField = (splice: Splice) => Number(!/^\s*- /.test(splice.text))
  return splices
    .toSorted((one, other) => one.from - other.from || one.to - other.to || isField(one) - isField(other))
    .reduceRight(
      (all, { from, to, text: part }) => all.slice(0, from) + part.replaceAll('\n', eol) + all.slice(to),
      text,
    )
}

/** Returns the splice that replaces the lines of a field but keeps the comments in them. */
function put(text: string, { key, value }: Pair, field: string): Splice {
  const from = lineStart(text, rangeOf(key)[0])
  const to = lineEnd(text, Math.max(rangeOf(key)[1], rangeOf(value)[1]))
  const comments = commentsIn(text.slice(from, to))
  const staysInline = comments.length === 1 && !/\n./.test(field + text.slice(from, to).trimEnd().replace(/^.*/, ''))
  return { from, to, text: staysInline ? `${field.trimEnd()} ${comments[0]}\n` : linesOf(comments) + field }
}

function changeList(text: string, list: YAMLSeq, before: readonly unknown[], after: readonly unknown[]): Splice[] {
  const [start] = rangeOf(list)
  const indent = ' '.repeat(start - lineStart(text, start))
  const added = [...after]
  const removals = list.items.flatMap((item, index): Splice[] => {
    if (isDeepStrictEqual(added[0], before[index]) && added.length > 0) {
      added.shift()
      return []
    }
    const dash = text.lastIndexOf(`\n${indent}-`, rangeOf(item)[0])
    const from = dash + 1
    const to = lineEnd(text, rangeOf(item)[1])
    return [{ from, to, text: linesOf(commentsIn(text.slice(from, to))) }]
  })
  const end = lineEnd(text, rangeOf(list.items.at(-1))[1])
  return added.length === 0 ? removals : [...removals, { from: end, to: end, text: indented(yamlOf(added), indent) }]
}

const rangeOf = (node: unknown): readonly [number, number, number] => (isNode(node) && node.range) || [0, 0, 0]
const indented = (text: string, indent: string): string => text.replace(/^(?=.)/gm, indent)
const lineStart = (text: string, offset: number): number => text.slice(0, offset).lastIndexOf('\n') + 1
/** Returns the offset just past the line that has the last non-blank character before `offset`. */
const lineEnd = (text: string, offset: number): number => text.indexOf('\n', text.slice(0, offset).trimEnd().length) + 1
