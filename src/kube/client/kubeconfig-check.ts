/** Validates a kubeconfig that somebody else wrote. The operator will use it, so it must be self-contained: no programs and no file paths. */

import { Lexer } from 'yaml'
import { isRecord } from '../../base/is-record.ts'
import { systemClock } from '../clock.ts'
import { KubeconfigError } from './connection.ts'
import { kubeconfigConnection, parseKubeconfig } from './kubeconfig.ts'

/** Forbidden fields, and what to use instead. */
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

/** The parser runs on the thread that serves every request. A context with its cluster and user takes about 100 tokens. */
const MAX_KIB = 256
const MAX_TOKENS = 5_000
const SMALLER = '`kubectl config view --flatten --minify --raw` writes one with only the current context'

export const isHttpsUrl = (text: string): boolean => URL.parse(text)?.protocol === 'https:'

/** Returns why the kubeconfig is rejected, if it is. Never quotes the content. */
export function refuseKubeconfig(text: string): string | undefined {
  if (Buffer.byteLength(text) > MAX_KIB * 1024) return `it is larger than ${MAX_KIB} KiB; ${SMALLER}`
  if (hasTooManyTokens(text)) return `it has more than ${MAX_TOKENS} YAML tokens or lines; ${SMALLER}`
  try {
    // The fields come first, because making the connection would read the files that they name.
    const refused = refusedField(parseKubeconfig({ text }))
    if (refused !== undefined) return refused
    const { server } = kubeconfigConnection({ text }, systemClock)
    return isHttpsUrl(server) ? undefined : 'clusters[].cluster.server must begin with https://'
  } catch (error) {
    if (error instanceof KubeconfigError) return error.message
    throw error
  }
}

/** Each line counts too, because one token can be a scalar of many lines. */
function hasTooManyTokens(text: string): boolean {
  if (text.split('\n', MAX_TOKENS + 1).length > MAX_TOKENS) return true
  let count = 0
  for (const _token of new Lexer().lex(text)) if (++count > MAX_TOKENS) return true
  return false
}

/** Returns the first field that would run a program or read a file, also in entries that no context uses. */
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
