/** Validates label keys and values, with the error messages of kube-apiserver. Each function returns an empty list for valid input. */
import { formatProblems, LABEL_VALUE, NAME_PART, SUBDOMAIN } from '../schema/name-formats.ts'

const EMPTY = 'must be non-empty'
const QUALIFIED_PROBLEM = `${NAME_PART.rule.replace('name part', 'a valid label key')} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`

/** Returns the problems with a label key, which must have the form `name` or `prefix/name`. */
export function labelKeyProblems(key: string): string[] {
  const parts = key.split('/')
  if (parts.length > 2) return [QUALIFIED_PROBLEM]
  const name = parts.at(-1) ?? ''
  const prefix = parts.length === 2 ? parts[0] : undefined
  return [...(prefix === undefined ? [] : prefixProblems(prefix)), ...nameProblems(name)]
}

function prefixProblems(prefix: string): string[] {
  if (prefix === '') return [`prefix part ${EMPTY}`]
  return formatProblems(SUBDOMAIN, prefix).map((problem) => `prefix part ${problem}`)
}

function nameProblems(name: string): string[] {
  if (name === '') return [`name part ${EMPTY}`, NAME_PART.rule]
  const problems = name.length > 63 ? ['name part must be no more than 63 bytes'] : []
  return NAME_PART.matches(name) ? problems : [...problems, NAME_PART.rule]
}

export function labelValueProblems(value: string): string[] {
  return formatProblems(LABEL_VALUE, value)
}
