/** Validates the group and the names of a CRD. */
import { childPath, indexPath, invalidError, requiredError } from '../schema/field-error.ts'
import type { JsonObject } from '../schema/json.ts'
import { DNS_1035_LABEL, formatProblems, SUBDOMAIN } from '../schema/name-formats.ts'
import type { FieldError } from '../schema/schema.ts'
import { textAt, textsAt } from './crd-spec.ts'

/** Returns the reasons why a string is not a DNS label (RFC 1035). */
export function labelProblems(text: string): string[] {
  return formatProblems(DNS_1035_LABEL, text, 'characters')
}

export function subdomainProblems(text: string): string[] {
  return formatProblems(SUBDOMAIN, text, 'characters')
}

export function checkGroup(group: string): FieldError[] {
  if (group === '') return [requiredError('spec.group')]
  const problems = subdomainProblems(group)
  if (problems.length > 0) return [invalidError('spec.group', group, problems.join(','))]
  return group.includes('.') ? [] : [invalidError('spec.group', group, 'should be a domain with at least one dot')]
}

export function checkRequiredNames(names: JsonObject): FieldError[] {
  return ['plural', 'singular', 'kind', 'listKind']
    .filter((name) => textAt(names, name) === '')
    .map((name) => requiredError(`spec.names.${name}`))
}

/** Validates the syntax of the names that are set. */
export function checkNames(names: JsonObject, path: string): FieldError[] {
  const kind = textAt(names, 'kind')
  const listKind = textAt(names, 'listKind')
  return [
    ...['plural', 'singular'].flatMap((name) => checkLabel(textAt(names, name), childPath(path, name))),
    ...['kind', 'listKind'].flatMap((name) => checkKind(textAt(names, name), childPath(path, name))),
    ...checkList(names, 'shortNames', path),
    ...(kind !== '' && kind === listKind
      ? [invalidError(childPath(path, 'listKind'), listKind, 'kind and listKind may not be the same')]
      : []),
    ...checkList(names, 'categories', path),
  ]
}

function checkLabel(text: string, field: string): FieldError[] {
  const problems = text === '' ? [] : labelProblems(text)
  return problems.length === 0 ? [] : [invalidError(field, text, problems.join(','))]
}

function checkKind(text: string, field: string): FieldError[] {
  const problems = text === '' ? [] : labelProblems(text.toLowerCase())
  const detail = `may have mixed case, but should otherwise match: ${problems.join(',')}`
  return problems.length === 0 ? [] : [invalidError(field, text, detail)]
}

function checkList(names: JsonObject, field: string, path: string): FieldError[] {
  return textsAt(names, field).flatMap((text, index) => {
    const problems = labelProblems(text)
    return problems.length === 0
      ? []
      : [invalidError(indexPath(childPath(path, field), index), text, problems.join(','))]
  })
}
