/**
 * Reads a kubeconfig into a `Connection`. This file handles the common credentials itself: certificates, tokens, token
 * files, passwords and impersonation. Only auth providers and proxies need `@kubernetes/client-node` (see
 * `plugin-credentials.ts`), which takes most of a second to import.
 */
import { readFileSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { parseDocument, YAMLError } from 'yaml'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { MAX_FILE_BYTES, overTheLimit } from '../../base/size-limits.ts'
import { decodeText } from '../../base/text-encoding.ts'
import type { Clock } from '../clock.ts'
import { type Connection, type Credentials, createTokenFile, KubeconfigError } from './connection.ts'
import { type PluginConsole, withExecPlugin } from './exec-plugin.ts'
import { pluginCredentials } from './plugin-credentials.ts'

type Fields = Record<string, unknown>

interface KubeconfigSource {
  /** The YAML or JSON text. */
  readonly text: string
  /** The folder against which relative file names are resolved. The default is the working directory. */
  readonly directory?: string
}

/**
 * Reads a kubeconfig file, without parsing it.
 * @throws KubeconfigError if the file cannot be read or is too large.
 */
export function readKubeconfigFile(path: string): KubeconfigSource {
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (cause) {
    throw new KubeconfigError(`cannot read the kubeconfig ${path}: check that the file exists and may be read`, {
      cause,
    })
  }
  if (bytes.length > MAX_FILE_BYTES)
    throw new KubeconfigError(
      `the kubeconfig ${path} is ${overTheLimit(MAX_FILE_BYTES)}: check that it is the right file`,
    )
  return { text: decodeText(bytes).text, directory: dirname(path) }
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
    // YAML merge keys are enabled because kubectl accepts them. The check for duplicate keys is off, and keys must be
    // strings, because comparing keys would take quadratic time.
    const document = parseDocument(source.text, {
      merge: true,
      uniqueKeys: false,
      stringKeys: true,
      logLevel: 'error',
      prettyErrors: false,
    })
    // kubectl reads the first document, and ignores what follows a `---`.
    const error = document.errors.find(({ code }) => code !== 'MULTIPLE_DOCS')
    if (error !== undefined) throw error
    return fieldsOf(document.toJS())
  } catch (cause) {
    // The parser's own message is not passed on, because it quotes the offending line, which may contain a private key or a token.
    const line = cause instanceof YAMLError ? ` (line ${source.text.slice(0, cause.pos[0]).split('\n').length})` : ''
    throw new KubeconfigError(`kubeconfig: neither YAML nor JSON${line}`, { cause: new Error((cause as Error).name) })
  }
}

interface Reader {
  path(file: string): string
  /**
   * Returns the PEM text from the base64 field `<name>-data`, or from the file that the field `<name>` names. Returns
   * undefined if neither is set.
   */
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

/**
 * Returns credentials that `@kubernetes/client-node` obtains. The library gets only the current user and cluster,
 * because it refuses a kubeconfig in which any other entry is incomplete.
 */
function libraryCredentials(
  source: KubeconfigSource,
  { exec: _ours, ...user }: Fields,
  cluster: Fields,
): Connection['credentials'] {
  const name = 'current'
  const config = {
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster }],
    users: [{ name, user }],
  }
  return pluginCredentials({ ...source, text: JSON.stringify(config) })
}

/** Returns the cluster's description in the form that an exec plugin receives in `spec.cluster` of an ExecCredential. */
function clusterInfo(
  { extensions, 'certificate-authority': _file, ...cluster }: Fields,
  ca: string | undefined,
): Fields {
  const forPlugin = [extensions]
    .flat()
    .map(fieldsOf)
    .find(({ name }) => name === 'client.authentication.k8s.io/exec')
  return {
    ...cluster,
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    config: forPlugin?.['extension'],
  }
}

function commandOf(exec: Fields, { directory = '' }: KubeconfigSource): string {
  const command = text(exec, 'command')
  if (command === undefined) throw new KubeconfigError('kubeconfig: users[].user.exec has no command')
  return command === basename(command) ? command : resolve(directory, command)
}

const contextOf = (config: Fields): Fields => named(config, 'contexts', text(config, 'current-context'), 'context')

const userOf = (config: Fields, context: Fields): Fields =>
  text(context, 'user') === undefined ? {} : named(config, 'users', text(context, 'user'), 'user')

/**
 * Returns the PEM in `client-certificate-data` of the current context's user, if there is any. It reads no file and
 * runs no plugin.
 * @throws KubeconfigError if the kubeconfig cannot be parsed, or lacks its current context or the user that the context
 * names.
 */
export function embeddedClientCertificate(kubeconfig: string): string | undefined {
  const config = parseKubeconfig({ text: kubeconfig })
  const data = text(userOf(config, contextOf(config)), 'client-certificate-data')
  return data && Buffer.from(data, 'base64').toString('utf8')
}

/**
 * Reports whether the current contexts of two kubeconfigs have the same server or the same embedded CA. It also returns
 * true if either cannot be parsed, or lacks that context or its cluster. It reads no file and runs no plugin.
 */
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

/**
 * Returns the connection for a kubeconfig's current context.
 * @throws KubeconfigError if a field is missing or wrong. The message names the field.
 */
export function kubeconfigConnection(source: KubeconfigSource, clock: Clock, console?: PluginConsole): Connection {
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
  const trust = trustOf(cluster, reader)
  const proxyUrl = text(cluster, 'proxy-url')
  const credentials =
    user['auth-provider'] || proxyUrl
      ? libraryCredentials(source, user, cluster)
      : plainCredentials(user, reader, clock)
  const connection = omitUndefined<Connection>({
    server: server.replace(/\/+$/, ''),
    namespace,
    trust,
    proxyUrl,
    credentials,
  })
  if (!user['exec']) return connection
  const exec = fieldsOf(user['exec'])
  const plugin = { command: commandOf(exec, source), exec, cluster: clusterInfo(cluster, trust.ca), console }
  return { ...connection, ...withExecPlugin(plugin, credentials, clock) }
}
