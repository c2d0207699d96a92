/**
 * Parses and evaluates field selectors such as `metadata.name=a,spec.nodeName!=b`. In values, `\,`, `\=` and `\\` stand
 * for the character itself. The caller must check which paths a kind supports `[k8s docs: Field Selectors]`.
 */
import { rounded } from '../schema/exact-integer.ts'
import { SelectorError } from './selector-error.ts'

export interface FieldRequirement {
  /** The dotted path of the field, such as `spec.nodeName`. */
  readonly path: string
  /** True for the operators `=` and `==`, and false for `!=`. */
  readonly equals: boolean
  readonly value: string
}

/**
 * Parses a field selector into requirements, all of which an object must meet. Empty terms, such as a lone `=`, are
 * skipped.
 * @throws SelectorError if the selector is malformed.
 */
export function parseFieldSelector(text: string): FieldRequirement[] {
  return splitTerms(text)
    .sort()
    .filter((term) => term !== '')
    .map((term) => parseTerm(term, text))
    .filter(({ path, value }) => path !== '' || value !== '')
}

function splitTerms(text: string): string[] {
  const terms: string[] = []
  let start = 0
  for (let index = 0; index < text.length; index++) {
    if (text[index] === '\\') index++
    else if (text[index] === ',') {
      terms.push(text.slice(start, index))
      start = index + 1
    }
  }
  return [...terms, text.slice(start)]
}

function parseTerm(term: string, selector: string): FieldRequirement {
  const match = /!=|==?/.exec(term)
  if (match === null) throw new SelectorError(`invalid selector: '${selector}'; can't understand '${term}'`)
  const [operator] = match
  return {
    path: term.slice(0, match.index),
    equals: operator !== '!=',
    value: unescapeValue(term.slice(match.index + operator.length)),
  }
}

function unescapeValue(text: string): string {
  return text.replace(/\\(.?)|[,=]/gsu, (found, escaped: string | undefined) => {
    if (escaped === undefined) {
      throw new SelectorError(`invalid field selector: unescaped character in value: ${found.codePointAt(0)}`)
    }
    if (escaped !== '\\' && escaped !== ',' && escaped !== '=') {
      throw new SelectorError(`invalid field selector: invalid escape sequence: ${found}`)
    }
    return escaped
  })
}

/**
 * Returns the field at a dotted path as a selector compares it: a scalar as text, and anything else, including an
 * absent field, as an empty string.
 */
export function fieldValue(object: unknown, path: string): string {
  let value: unknown = object
  for (const name of path.split('.')) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return ''
    value = (value as Record<string, unknown>)[name]
  }
  return typeof value === 'string' || typeof rounded(value) === 'number' || typeof value === 'boolean'
    ? String(value)
    : ''
}

/** Returns true if an object meets every requirement. `read` returns the text of a field. */
export function fieldSelectorMatches<T>(
  requirements: readonly FieldRequirement[],
  object: T,
  read: (object: T, path: string) => string = fieldValue,
): boolean {
  return requirements.every(({ path, equals, value }) => (read(object, path) === value) === equals)
}
