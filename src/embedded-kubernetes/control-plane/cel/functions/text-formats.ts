/** The CEL functions that check a string against a named format, such as `dns1123Label`. [k8s: CEL format library] */

import {
  DNS_1035_LABEL,
  DNS_LABEL,
  formatProblems,
  LABEL_VALUE,
  NAME_PART,
  NAME_WORDS,
  SUBDOMAIN,
} from '../../schema/name-formats.ts'
import { type CelValue, ListValue, NONE, OpaqueValue, OptionalValue } from '../cel-value.ts'
import { parseTimestamp } from '../time-text.ts'
import type { FunctionTable } from './overload.ts'

/** Returns the problems with a string, or an empty list if it is valid. */
type Judge = (text: string) => string[]

/** Turns the check of a name into the check of a name prefix, which may also end in a dash. */
function forPrefix(judge: Judge): Judge {
  return (text) => judge(text.endsWith('-') ? `${text.slice(0, -1)}a` : text)
}

const dns1123Label: Judge = (text) => formatProblems(DNS_LABEL, text)
const dns1123Subdomain: Judge = (text) => formatProblems(SUBDOMAIN, text)
const dns1035Label: Judge = (text) => formatProblems(DNS_1035_LABEL, text)
const labelValue: Judge = (text) => formatProblems(LABEL_VALUE, text)
const qualifiedPart: Judge = (text) => formatProblems(NAME_PART, text)

function qualifiedName(text: string): string[] {
  const parts = text.split('/')
  if (parts.length > 2) return [`a qualified name must ${NAME_WORDS}`]
  const [prefix = '', name] = parts
  if (name === undefined) return qualifiedPart(prefix)
  const problems =
    prefix === '' ? ['prefix part must be non-empty'] : dns1123Subdomain(prefix).map((text) => `prefix part ${text}`)
  return [...problems, ...(name === '' ? ['name part must be non-empty'] : qualifiedPart(name))]
}

const oneOf =
  (isValid: (text: string) => boolean, problem: string): Judge =>
  (text) =>
    isValid(text) ? [] : [problem]

const FORMATS: Readonly<Record<string, Judge>> = {
  dns1123Label,
  dns1123Subdomain,
  dns1035Label,
  qualifiedName,
  dns1123LabelPrefix: forPrefix(dns1123Label),
  dns1123SubdomainPrefix: forPrefix(dns1123Subdomain),
  dns1035LabelPrefix: forPrefix(dns1035Label),
  labelValue,
  uri: oneOf((text) => URL.canParse(text) || text.startsWith('/'), 'invalid URI'),
  uuid: oneOf(
    (text) => /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i.test(text),
    'does not match the UUID format',
  ),
  byte: oneOf(
    (text) => /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(text),
    'invalid base64',
  ),
  date: oneOf((text) => parseTimestamp(`${text}T00:00:00Z`) !== undefined, 'invalid date'),
  datetime: oneOf((text) => parseTimestamp(text) !== undefined, 'invalid datetime'),
}

function formatValue(name: string): OpaqueValue {
  return new OpaqueValue('kubernetes.NamedFormat', name, name)
}

function named(name: string): OptionalValue {
  return Object.hasOwn(FORMATS, name) ? new OptionalValue(formatValue(name)) : NONE
}

function validate(format: OpaqueValue, text: string): CelValue {
  const problems = FORMATS[format.identity]?.(text) ?? []
  return problems.length === 0 ? NONE : new OptionalValue(new ListValue(problems))
}

export const TEXT_FORMATS: FunctionTable = {
  'format.named(string): optional<kubernetes.NamedFormat>': named,
  'kubernetes.NamedFormat.validate(string): optional<list<string>>': validate,
  ...Object.fromEntries(
    Object.keys(FORMATS).map((name) => [`format.${name}(): kubernetes.NamedFormat`, () => formatValue(name)]),
  ),
}
