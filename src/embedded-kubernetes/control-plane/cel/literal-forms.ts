/**
 * Rewrites the CEL literals that the parser does not support: objects such as `Object{a: 1}`, and optional items such
 * as `[?a]` and `{?'k': v}`. They are masked as plain maps and lists. The text keeps its length, so that the positions
 * in error messages stay right. A LiteralForm records what was masked.
 */

export interface LiteralForm {
  /** The type name of an object literal. It is undefined for a list or a map. */
  readonly typeName: string | undefined
  /** The field names of an object, by index. */
  readonly fields: string[]
  /** The indexes of the items that are marked with `?`. */
  readonly optional: Set<number>
}

/** The list, map and object literals of an expression, keyed by the position of their opening bracket. */
export type LiteralForms = ReadonlyMap<number, LiteralForm>

const STRINGS = ['"', "'"].flatMap((quote) => [
  String.raw`${quote}{3}(?:\\[^]|(?!${quote}{3})[^])*(?:${quote}{3})?`,
  String.raw`${quote}(?:\\[^]|[^${quote}\\])*${quote}?`,
])
const TOKEN = new RegExp(['//.*', ...STRINGS, String.raw`\w+(?:\.\w+)*`, String.raw`\S`].join('|'), 'g')

interface Token {
  readonly text: string
  readonly at: number
}

interface Bracket {
  /** The literal that this bracket opens. It is undefined if the bracket opens a call, a group or an index. */
  readonly form: LiteralForm | undefined
  index: number
  /** True at the start of an item, while nothing but an optional `?` has been read of it. */
  isAtItem: boolean
}

export function maskLiterals(text: string): { masked: string; forms: LiteralForms } {
  const masker = new Masker(text)
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (!token.startsWith('//')) masker.take({ text: token, at: index })
  }
  return { masked: masker.chars.join(''), forms: masker.forms }
}

const isName = (text: string): boolean => /^[A-Za-z_]/.test(text) && text !== 'in'
const endsOperand = (text: string): boolean => /[\w"')\]}]$/.test(text) && text !== 'in'

class Masker {
  readonly chars: string[]
  readonly forms = new Map<number, LiteralForm>()
  readonly #open: Bracket[] = []
  #previous: Token = { text: '', at: 0 }

  constructor(text: string) {
    this.chars = text.split('')
  }

  take(token: Token): void {
    const bracket = this.#open.at(-1)
    if (bracket?.isAtItem === true) this.#startItem(bracket, token)
    if ('([{'.includes(token.text)) this.#open.push({ form: this.#formAt(token), index: 0, isAtItem: true })
    else if (')]}'.includes(token.text)) this.#open.pop()
    else if (token.text === ',' && bracket !== undefined) {
      bracket.index += 1
      bracket.isAtItem = true
    }
    this.#previous = token
  }

  #startItem(bracket: Bracket, token: Token): void {
    const { form, index } = bracket
    bracket.isAtItem = token.text === '?' && form?.optional.has(index) === false
    if (bracket.isAtItem) {
      form?.optional.add(index)
      this.#mask(token, ' ')
    } else if (form?.typeName !== undefined && /^[A-Za-z_]\w*$/.test(token.text)) {
      form.fields[index] = token.text
      // The field name is masked with underscores, because the parser would reject a reserved word such as `namespace`.
      this.#mask(token, '_')
    }
  }

  #formAt({ text, at }: Token): LiteralForm | undefined {
    const previous = this.#previous
    if (text === '(' || (text === '[' && endsOperand(previous.text))) return undefined
    const typeName = text === '{' && isName(previous.text) ? previous.text : undefined
    if (typeName !== undefined) this.#mask(previous, ' ')
    const form: LiteralForm = { typeName, fields: [], optional: new Set() }
    this.forms.set(at, form)
    return form
  }

  #mask({ text, at }: Token, char: string): void {
    this.chars.fill(char, at, at + text.length)
  }
}
