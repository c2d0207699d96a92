/** Validates names, label keys and label values, with the same messages as kube-apiserver `[k8s apimachinery validation]`. */
import { randomInt } from 'node:crypto'
import { isIPv6 } from 'node:net'
import {
  DNS_LABEL,
  formatProblems,
  LABEL_VALUE,
  NAME_PART,
  NAME_WORDS,
  type NameFormat,
  SUBDOMAIN,
} from '../schema/name-formats.ts'
import type { NameRule } from './kind-traits.ts'

function checkPattern(value: string, format: NameFormat): string[] {
  const unit = format === SUBDOMAIN ? 'characters' : 'bytes'
  // The length is checked first, to avoid running the pattern over a huge string.
  if (value.length > format.maxLength) return [`must be no more than ${format.maxLength} ${unit}`]
  return formatProblems(format, value)
}

function checkPathSegment(name: string): string[] {
  if (name === '.' || name === '..') return [`may not be '${name}'`]
  return ['/', '%'].filter((char) => name.includes(char)).map((char) => `may not contain '${char}'`)
}

/** Returns the validation messages for a name, or an empty list if it is valid. */
export function checkName(rule: NameRule, name: string): string[] {
  switch (rule) {
    case 'path':
      return checkPathSegment(name)
    case 'address':
      return isIPv6(name) ? checkPathSegment(name) : checkName('subdomain', name)
    case 'label':
      return name.includes('.') ? ['must not contain dots'] : checkPattern(name, DNS_LABEL)
    case 'subdomain':
      return checkPattern(name, SUBDOMAIN)
  }
}

/** Validates a `generateName` prefix. Unlike a name, it may end in a dash, because a suffix will follow. */
export function checkGenerateName(rule: NameRule, prefix: string): string[] {
  return checkName(rule, prefix.endsWith('-') ? `${prefix.slice(0, -1)}a` : prefix)
}

/** Returns the validation messages for a label key, annotation key or finalizer, which must have the form `name` or `prefix/name`. */
export function checkQualifiedName(value: string): string[] {
  const parts = value.split('/')
  if (parts.length > 2) {
    return [
      `a valid label key must ${NAME_WORDS}, with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`,
    ]
  }
  const name = parts.at(-1) ?? ''
  const broken = parts.length === 2 ? checkPrefix(parts[0] ?? '') : []
  if (name === '') return [...broken, 'name part must be non-empty']
  if (name.length > 63) return [...broken, 'name part must be no more than 63 bytes']
  return NAME_PART.matches(name) ? broken : [...broken, NAME_PART.rule]
}

function checkPrefix(prefix: string): string[] {
  if (prefix === '') return ['prefix part must be non-empty']
  return checkPattern(prefix, SUBDOMAIN).map((text) => `prefix part ${text}`)
}

export const finalizerProblems = (name: string): string[] =>
  /\/|^(kubernetes|orphan|foregroundDeletion)$/.test(name)
    ? []
    : ['name is neither a standard finalizer name nor is it fully qualified']

export function checkLabelValue(value: string): string[] {
  return checkPattern(value, LABEL_VALUE)
}

const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789'
const SUFFIX_LENGTH = 5
const MAX_BASE = 63 - SUFFIX_LENGTH

/** Returns the prefix followed by five random consonants and digits. The prefix is shortened so that the name has at most 63 characters. */
export function generateName(prefix: string): string {
  const letters = Array.from({ length: SUFFIX_LENGTH }, () => ALPHABET[randomInt(ALPHABET.length)])
  return prefix.slice(0, MAX_BASE) + letters.join('')
}

/** The ConfigMap in which each namespace finds the cluster's CA. */
export const ROOT_CA = 'kube-root-ca.crt'

/**
 * The ConfigMap from which aggregated API servers read the CAs of the clients that they should trust.
 * It is created only with the first request for ConfigMaps in `kube-system`.
 */
export const AUTHORITIES = { namespace: 'kube-system', name: 'extension-apiserver-authentication' }
