/** Validates an uploaded kubeconfig. The operator will use it, so it must be self-contained: no programs and no file paths. */
import { parse } from 'yaml'
import { systemClock } from '../../kube/clock.ts'
import { KubeconfigError } from '../../kube/connection.ts'
import { kubeconfigConnection } from '../../kube/kubeconfig.ts'

/** Forbidden fields, and what to use instead. */
const REFUSED: Readonly<Record<'users' | 'clusters', Readonly<Record<string, string>>>> = {
  users: {
    exec: 'it would run a program: give a token or a client certificate',
    'auth-provider': 'it would run a cloud login: give a token or a client certificate',
    tokenFile: 'it names a file: put the token itself under token',
    'client-certificate': 'it names a file: put the certificate itself under client-certificate-data',
    'client-key': 'it names a file: put the key itself under client-key-data',
  },
  clusters: {
    'certificate-authority': 'it names a file: put the certificate itself under certificate-authority-data',
  },
}

const PARTS = { users: 'user', clusters: 'cluster' } as const

/** Returns why the kubeconfig is rejected, if it is. Checks unused entries too, and never quotes the content. */
export function refuseKubeconfig(text: string): string | undefined {
  const config = parsed(text)
  if (config === undefined) return 'neither YAML nor JSON'
  const found = (['users', 'clusters'] as const).flatMap((list) =>
    entriesOf(config[list]).flatMap((entry) => refusedFields(list, fieldsOf(entry[PARTS[list]]))),
  )
  return found[0] ?? unusable(text)
}

function refusedFields(list: 'users' | 'clusters', fields: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(REFUSED[list])
    .filter(([name]) => fields[name] !== undefined && fields[name] !== null && fields[name] !== '')
    .map(([name, why]) => `${list}[].${PARTS[list]}.${name} is refused: ${why}`)
}

function unusable(text: string): string | undefined {
  try {
    const { server } = kubeconfigConnection({ text }, systemClock)
    return server.startsWith('https://') ? undefined : 'clusters[].cluster.server must begin with https://'
  } catch (error) {
    if (error instanceof KubeconfigError) return error.message
    throw error
  }
}

function parsed(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return fieldsOf(parse(text))
  } catch {
    // The parser's message quotes the offending line, which may contain a key.
    return undefined
  }
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {}

const entriesOf = (value: unknown): Readonly<Record<string, unknown>>[] =>
  Array.isArray(value) ? value.map(fieldsOf) : []
