/**
 * Reads a kubeconfig. The plain cases (certificate, token, token file, user and password, impersonation) are read
 * here; plugins, cloud providers and proxies go through client-node (plugin-credentials.ts), whose import takes most of a second.
 */
import { readFileSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { parse, YAMLError } from 'yaml'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { decodeText } from '../../base/text-encoding.ts'
import type { Clock } from '../clock.ts'
import { type Connection, type Credentials, createTokenFile, KubeconfigError } from './connection.ts'
import { pluginCredentials } from './plugin-credentials.ts'

type Fields = Record<string, unknown>

interface KubeconfigSource {
  /** The YAML or JSON text. */
  readonly text: string
  /** Folder that relative file names start from. Default: the working directory. */
  readonly directory?: string
}

/** @throws KubeconfigError when the file cannot be read or used. */
export function readKubeconfigFile(path: string): KubeconfigSource {
  try {
    return { text: decodeText(readFileSync(path)).text, directory: dirname(path) }
  } catch (cause) {
    throw new KubeconfigError(`cannot read the kubeconfig ${path}: check that the file exists and may be read`, {
      cause,
    })
  }
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {}
}

function text(fields: Fields, name: string): string | undefined {
  const value = fields[name]
  return typeof value === 'string' && value !== '' ? value : undefined
}

function named(config: Fields, list: string, name: string | undefined, part: string): Fields {
  const entries = config[list]
  const entry = Array.isArray(entries) ? entries.map(fieldsOf).find((item) => item['name'] === name) : undefined
  if (name === undefined || entry === undefined) {
    throw new KubeconfigError(`kubeconfig: ${list} has no entry named ${JSON.stringify(name ?? '')}`)
  }
  return fieldsOf(entry[part])
}

export function parseKubeconfig(source: KubeconfigSource): Fields {
  try {
    // Merge keys work in kubectl too. Comparing keys, and keys that are collections, would take quadratic time.
    return fieldsOf(
      parse(source.text, { merge: true, uniqueKeys: false, stringKeys: true, logLevel: 'error', prettyErrors: false }),
    )
  } catch (cause) {
    // The parser's message quotes the offending line, which may contain a key.
    const line = cause instanceof YAMLError ? ` (line ${source.text.slice(0, cause.pos[0]).split('\n').length})` : ''
    throw new KubeconfigError(`kubeconfig: neither YAML nor JSON${line}`, { cause: new Error((cause as Error).name) })
  }
}

interface Reader {
  path(file: string): string
  /** The PEM text of `<name>-data` (base64) or of the file `<name>`; absent when neither is set. */
  pem(fields: Fields, name: string): string | undefined
}

function readerOf(directory: string | undefined): Reader {
  const path = (file: string): string => (isAbsolute(file) || directory === undefined ? file : join(directory, file))
  return {
    path,
    pem(fields, name) {
      const data = text(fields, `${name}-data`)
      if (data !== undefined) return Buffer.from(data, 'base64').toString('utf8')
      const file = text(fields, name)
      if (file === undefined) return undefined
      try {
        return decodeText(readFileSync(path(file))).text
      } catch (cause) {
        throw new KubeconfigError(`kubeconfig: ${name}: cannot read ${path(file)}`, { cause })
      }
    },
  }
}

function trustOf(cluster: Fields, reader: Reader): Connection['trust'] {
  const ca = reader.pem(cluster, 'certificate-authority')
  const servername = text(cluster, 'tls-server-name')
  return omitUndefined({
    ca,
    servername,
    rejectUnauthorized: cluster['insecure-skip-tls-verify'] === true ? false : undefined,
  })
}

function impersonationHeaders(user: Fields): Record<string, string | string[]> {
  const as = text(user, 'as')
  if (as === undefined) return {}
  const groups = Array.isArray(user['as-groups']) ? user['as-groups'].map(String) : []
  return { 'impersonate-user': as, ...(groups.length === 0 ? {} : { 'impersonate-group': groups }) }
}

function plainCredentials(user: Fields, reader: Reader, clock: Clock): () => Promise<Credentials> {
  const cert = reader.pem(user, 'client-certificate')
  const key = reader.pem(user, 'client-key')
  const token = text(user, 'token')
  const tokenFile = text(user, 'tokenFile')
  const fromFile = tokenFile === undefined ? undefined : createTokenFile(reader.path(tokenFile), clock)
  const username = text(user, 'username')
  const basic = `${username}:${text(user, 'password') ?? ''}`
  const authorization = async (): Promise<string | undefined> => {
    if (fromFile !== undefined) return `Bearer ${await fromFile()}`
    if (token !== undefined) return `Bearer ${token}`
    return username === undefined ? undefined : `Basic ${Buffer.from(basic).toString('base64')}`
  }
  return async () => {
    const value = await authorization()
    return omitUndefined({
      headers: { ...impersonationHeaders(user), ...(value === undefined ? {} : { authorization: value }) },
      cert,
      key,
    })
  }
}

/** Exec plugins, `auth-provider` (OIDC, clouds) and proxies are not the plain cases. */
function needsPlugin(user: Fields, cluster: Fields): boolean {
  return Boolean(user['exec'] || user['auth-provider'] || cluster['proxy-url'])
}

const contextOf = (config: Fields): Fields => named(config, 'contexts', text(config, 'current-context'), 'context')

const userOf = (config: Fields, context: Fields): Fields =>
  text(context, 'user') === undefined ? {} : named(config, 'users', text(context, 'user'), 'user')

/** Reads no file and runs no plugin. @throws KubeconfigError */
export function embeddedClientCertificate(kubeconfig: string): string | undefined {
  const config = parseKubeconfig({ text: kubeconfig })
  const data = text(userOf(config, contextOf(config)), 'client-certificate-data')
  return data && Buffer.from(data, 'base64').toString('utf8')
}

/** Whether two kubeconfigs share their server or their CA. True if one is too broken to tell. Reads no file and runs no plugin. */
export function mayBeSameCluster(one: string, other: string): boolean {
  const marksOf = (kubeconfig: string): string[] => {
    const config = parseKubeconfig({ text: kubeconfig })
    const cluster = named(config, 'clusters', text(contextOf(config), 'cluster'), 'cluster')
    const ca = Buffer.from(text(cluster, 'certificate-authority-data') ?? '', 'base64')
      .toString()
      .trim()
    return [URL.parse(text(cluster, 'server') ?? '')?.href ?? '', ca].filter(Boolean)
  }
  try {
    const known = marksOf(one)
    return marksOf(other).some((mark) => known.includes(mark))
  } catch (error) {
    if (error instanceof KubeconfigError) return true
    throw error
  }
}

/** @throws KubeconfigError naming the field that is missing or wrong. */
export function kubeconfigConnection(source: KubeconfigSource, clock: Clock): Connection {
  const config = parseKubeconfig(source)
  const context = contextOf(config)
  const cluster = named(config, 'clusters', text(context, 'cluster'), 'cluster')
  const user = userOf(config, context)
  const server = text(cluster, 'server')
  if (server === undefined || !URL.canParse(server)) {
    throw new KubeconfigError(`kubeconfig: clusters[].cluster.server must be a URL such as https://127.0.0.1:6443`)
  }
  const namespace = text(context, 'namespace')
  const reader = readerOf(source.directory)
  return omitUndefined({
    server: server.replace(/\/+$/, ''),
    namespace,
    trust: trustOf(cluster, reader),
    ...(needsPlugin(user, cluster)
      ? // client-node has another YAML parser, which must not find fields that ours did not.
        pluginCredentials({ ...source, text: JSON.stringify(config) })
      : { credentials: plainCredentials(user, reader, clock) }),
  })
}
