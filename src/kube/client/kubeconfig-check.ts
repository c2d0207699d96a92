/**
 * Validates a kubeconfig that comes from an untrusted source. The operator will use it, so it must be self-contained:
 * it may neither run programs nor name files.
 */

import { Lexer } from 'yaml'
import { isRecord } from '../../base/is-record.ts'
import { systemClock } from '../clock.ts'
import { KubeconfigError } from './connection.ts'
import { kubeconfigConnection, parseKubeconfig } from './kubeconfig.ts'

/** The kubeconfig fields that are refused, each with the reason and what to use instead. */
const REFUSED: Readonly<Record<'users' | 'clusters', Readonly<Record<string, string>>>> = {
  users: {
    exec: 'it would run a program: give a token or a client certificate',
    'auth-provider': 'it would run a cloud login: give a token or a client certificate',
    tokenFile: 'it names a file: put the token itself under token',
    'token-file': 'it names a file: put the token itself under token',
    'client-certificate': 'it names a file: put the certificate itself under client-certificate-data',
    'client-key': 'it names a file: put the key itself under client-key-data',
  },
  clusters: {
    'certificate-authority': 'it names a file: put the certificate itself under certificate-authority-data',
  },
}

const PARTS = { users: 'user', clusters: 'cluster' } as const

/**
 * These two limits keep a large kubeconfig from blocking the event loop, which serves every request, while it is
 * parsed. One context with its cluster and user takes about 100 YAML tokens.
 */
const MAX_KIB = 256
const MAX_TOKENS = 5_000
const SMALLER = '`kubectl config view --flatten --minify --raw` writes one with only the current context'

export const isHttpsUrl = (text: string): boolean => URL.parse(text)?.protocol === 'https:'

/** Returns the reason why a kubeconfig is rejected, or undefined if it is acceptable. The reason never quotes credentials from it. */
export function refuseKubeconfig(text: string): string | undefined {
  if (Buffer.byteLength(text) > MAX_KIB * 1024) return `it is larger than ${MAX_KIB} KiB; ${SMALLER}`
  if (hasTooManyTokens(text)) return `it has more than ${MAX_TOKENS} YAML tokens or lines; ${SMALLER}`
  try {
    // The fields are checked before the connection is built, because building it would read the files that they name.
    const refused = refusedField(parseKubeconfig({ text }))
    if (refused !== undefined) return refused
    const { server } = kubeconfigConnection({ text }, systemClock)
    return isHttpsUrl(server) ? undefined : 'clusters[].cluster.server must begin with https://'
  } catch (error) {
    if (error instanceof KubeconfigError) return error.message
    throw error
  }
}

/**
 * Reports whether the text has too many YAML tokens or lines. Lines are limited too, because a single token can be a
 * scalar of many lines.
 */
function hasTooManyTokens(text: string): boolean {
  if (text.split('\n', MAX_TOKENS + 1).length > MAX_TOKENS) return true
  let count = 0
  for (const _token of new Lexer().lex(text)) if (++count > MAX_TOKENS) return true
  return false
}

/**
 * Returns a message about the first field that would run a program or read a file, or undefined if there is none. It
 * also checks entries that no context uses.
 */
export function refusedField(config: Readonly<Record<string, unknown>>): string | undefined {
  return (['users', 'clusters'] as const).flatMap((list) =>
    entriesOf(config[list]).flatMap((entry) => refusedFields(list, fieldsOf(entry[PARTS[list]]))),
  )[0]
}

function refusedFields(list: 'users' | 'clusters', fields: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(REFUSED[list])
    .filter(([name]) => fields[name] !== undefined && fields[name] !== null && fields[name] !== '')
    .map(([name, why]) => `${list}[].${PARTS[list]}.${name} is refused: ${why}`)
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> => (isRecord(value) ? value : {})

const entriesOf = (value: unknown): Readonly<Record<string, unknown>>[] =>
  Array.isArray(value) ? value.map(fieldsOf) : []
