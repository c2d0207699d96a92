/** Reads a kubeconfig into a `Connection`, by the rules of kubectl. */

import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { Lexer, parseDocument, YAMLError } from 'yaml'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { yamlExcess } from '../../base/structure-limits.ts'
import { decodeText, MISPLACED_NO_BREAK_SPACE } from '../../base/text-encoding.ts'
import { isTooLarge, readBoundedFile } from '../../net/bounded-read.ts'
import { PROXY_SCHEMES } from '../../net/proxy-agent.ts'
import { shownPath } from '../../net/shown-path.ts'
import type { Clock } from '../clock.ts'
import { type Connection, type CredentialSource, KubeconfigError } from './connection.ts'
import type { PluginConsole } from './exec-plugin.ts'
import { type Fields, fieldsOf, type KubeconfigSource, type Reader, readerOf, text } from './kubeconfig-fields.ts'
import { credentialsOfUser } from './kubeconfig-user.ts'

/**
 * Reads a kubeconfig file, without parsing it.
 * @throws KubeconfigError if the file cannot be read or is too large.
 */
export function readKubeconfigFile(path: string): KubeconfigSource {
  try {
    return { text: decodeText(readBoundedFile(path)).text, directory: dirname(path) }
  } catch (cause) {
    if (isTooLarge(cause)) throw new KubeconfigError(`the kubeconfig ${cause.message}: check that it is the right file`)
    // The system's error is left out, because it quotes the path, which may be the content of a kubeconfig.
    const shown = shownPath(path)
    throw new KubeconfigError(`cannot read the kubeconfig ${shown}: check that the file exists and may be read`)
  }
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
  // kubectl also takes a lone carriage return for the end of a line.
  const content = source.text.replace(/\r\n?/g, '\n')
  const excess = yamlExcess(content, new Lexer())
  if (excess !== undefined) {
    throw new KubeconfigError(
      `kubeconfig: it ${excess.problem} (${lineAt(content, excess.offset)}): check that it is the right file`,
    )
  }
  try {
    // YAML merge keys are enabled because kubectl accepts them. The check for duplicate keys is off, and keys must be
    // strings, because comparing keys would take quadratic time.
    const document = parseDocument(content, {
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
    const place = cause instanceof YAMLError ? ` (${describePlace(content, cause)})` : ''
    throw new KubeconfigError(`kubeconfig: neither YAML nor JSON${place}`, { cause: new Error((cause as Error).name) })
  }
}

const lineAt = (content: string, offset: number): string => `line ${content.slice(0, offset).split('\n').length}`

/** Returns the line of a syntax error, and names the character if it is one that looks like a space. */
function describePlace(content: string, { code, pos }: YAMLError): string {
  const invisible = content.search(MISPLACED_NO_BREAK_SPACE)
  if (invisible >= 0) return `${lineAt(content, invisible)}: a no-break space stands where YAML needs a space`
  return `${lineAt(content, pos[0])}${code === 'TAB_AS_INDENT' ? ': a tab stands where YAML needs spaces' : ''}`
}

/** kubectl reads YAML 1.1, in which these words are true too. */
const isTrue = (value: unknown): boolean => value === true || /^(y|yes|on)$/i.test(String(value))

function trustOf(cluster: Fields, reader: Reader): Connection['trust'] {
  const ca = reader.pem(cluster, 'certificate-authority')
  const servername = text(cluster, 'tls-server-name')
  return omitUndefined({
    ca,
    servername,
    rejectUnauthorized: isTrue(cluster['insecure-skip-tls-verify']) ? false : undefined,
  })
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

function proxyOf(proxyUrl: string | undefined): URL | undefined {
  const proxy = proxyUrl === undefined ? undefined : URL.parse(proxyUrl)
  if (proxy === undefined || (proxy !== null && PROXY_SCHEMES.includes(proxy.protocol.slice(0, -1)))) return proxy
  throw new KubeconfigError('kubeconfig: clusters[].cluster.proxy-url must be an http://, https:// or socks5:// URL')
}

interface Login {
  readonly server: string | undefined
  readonly name: string
  readonly user: Fields
}

function loginOf(config: Fields): Login {
  const context = contextOf(config)
  const server = text(named(config, 'clusters', text(context, 'cluster'), 'cluster'), 'server')
  return { server, name: text(context, 'user') ?? '', user: userOf(config, context) }
}

/**
 * Returns the credentials of the current context's user. When they fail, the user's entry is read again, because a new login may
 * have replaced it. If the context now leads to another server, its credentials are not meant for this one.
 */
function followingOrigin(
  { origin }: KubeconfigSource,
  config: Fields,
  credentialsOf: (login: Login, isSameServer: () => boolean) => CredentialSource,
): CredentialSource {
  let login = loginOf(config)
  const readLogin = (): Login =>
    loginOf({ ...parseKubeconfig({ text: origin?.read() ?? '' }), 'current-context': config['current-context'] })
  const isSameServer = (): boolean => readLogin().server === login.server
  let source = credentialsOf(login, isSameServer)
  if (origin === undefined) return source
  const readAgain = (): void => {
    try {
      const stored = readLogin()
      if (stored.server !== login.server || isDeepStrictEqual(stored, login)) return
      source = credentialsOf(stored, isSameServer)
      login = stored
    } catch (error) {
      // Another program may be in the middle of writing the file. The request reports its own failure.
      if (!(error instanceof KubeconfigError)) throw error
    }
  }
  return {
    credentials: () =>
      source.credentials().catch((error: unknown) => {
        readAgain()
        throw error
      }),
    rejected(credentials) {
      source.rejected?.(credentials)
      readAgain()
    },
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
  const given = text(cluster, 'server') ?? ''
  // kubectl takes `host:port` for plain HTTP, as `kubectl proxy` serves it.
  const isBare = /^[^/]+:\d+\/?$/.test(given)
  const server = isBare ? `http://${given}` : given
  const protocol = URL.parse(server)?.protocol
  if (protocol !== 'https:' && protocol !== 'http:')
    throw new KubeconfigError(`kubeconfig: clusters[].cluster.server must be a URL such as https://127.0.0.1:6443`)
  const trust = trustOf(cluster, readerOf(source.directory))
  const proxyUrl = text(cluster, 'proxy-url')
  return omitUndefined<Connection>({
    server: server.replace(/\/*([?#].*)?$/, ''),
    namespace: text(context, 'namespace'),
    trust,
    proxy: proxyOf(proxyUrl),
    proxyUrl,
    ...followingOrigin(source, config, ({ name, user }, isSameServer) =>
      credentialsOfUser(user, {
        name,
        isSameServer,
        isTls: protocol === 'https:',
        source,
        cluster,
        ca: trust.ca,
        clock,
        console,
      }),
    ),
  })
}
