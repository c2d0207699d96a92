/** Turns the user of a kubeconfig into credentials. */

import { basename, resolve } from 'node:path'
import { createSecureContext } from 'node:tls'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Clock } from '../clock.ts'
import type { CredentialSource, Credentials } from './connection.ts'
import { KubeconfigError } from './connection.ts'
import type { PluginConsole } from './exec-plugin.ts'
import { execCredentials } from './exec-plugin.ts'
import { type Fields, fieldsOf, type KubeconfigSource, type Reader, readerOf, text } from './kubeconfig-fields.ts'
import { oidcCredentials } from './oidc-provider.ts'
import type { Rotating } from './rotating-files.ts'
import { readText, readToken, rotating } from './rotating-files.ts'

function impersonationHeaders(user: Fields): Credentials['headers'] {
  const as = text(user, 'as')
  if (as === undefined) return {}
  const extras = Object.entries(fieldsOf(user['as-user-extra'])).map(([key, values]) => [
    `impersonate-extra-${encodeURIComponent(key).replace(/[()]/g, (bracket) => (bracket === '(' ? '%28' : '%29'))}`,
    values,
  ])
  const all = [['impersonate-uid', text(user, 'as-uid')], ['impersonate-group', user['as-groups']], ...extras]
  const lists = all.map(([name, values]) => [name, [values ?? []].flat().map(String)] as const)
  return { 'impersonate-user': as, ...Object.fromEntries(lists.filter(([, values]) => values.length > 0)) }
}

type KeyPair = Pick<Credentials, 'cert' | 'key'>

/** Returns the client certificate. If it and its key are files, they are read again, because certificates can be short-lived. */
function keyPairOf(user: Fields, reader: Reader, clock: Clock): Rotating<KeyPair> {
  const initial = omitUndefined<KeyPair>({
    cert: reader.pem(user, 'client-certificate'),
    key: reader.pem(user, 'client-key'),
  })
  const files = ['client-certificate', 'client-key'].flatMap(
    (name) => (!user[`${name}-data`] && text(user, name)) || [],
  )
  async function read(): Promise<KeyPair> {
    if (files.length < 2) return initial
    const [cert = '', key = ''] = await Promise.all(files.map((file) => readText(reader.path(file))))
    // This throws if only one of the two files has been replaced so far.
    createSecureContext({ cert, key })
    return { cert, key }
  }
  return rotating(read, clock, initial)
}

function plainCredentials(user: Fields, reader: Reader, clock: Clock): CredentialSource {
  const keyPair = keyPairOf(user, reader, clock)
  const given = text(user, 'token')
  const tokenFile = text(user, 'tokenFile')
  const fromFile = tokenFile === undefined ? undefined : rotating(() => readToken(reader.path(tokenFile)), clock, given)
  const username = text(user, 'username')
  const basic = username && `Basic ${Buffer.from(`${username}:${text(user, 'password') ?? ''}`).toString('base64')}`
  return {
    async credentials() {
      const token = fromFile === undefined ? given : await fromFile.get()
      const authorization = token === undefined ? basic : `Bearer ${token}`
      return { headers: authorization === undefined ? {} : { authorization }, ...(await keyPair.get()) }
    },
    rejected() {
      fromFile?.expire()
      keyPair.expire()
    },
  }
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

/** kubectl runs no plugin for a user who has one of these fields. */
const OWN_CREDENTIALS = ['token', 'tokenFile', 'username', 'client-certificate', 'client-certificate-data']

function withHeaders(source: CredentialSource, headers: Credentials['headers']): CredentialSource {
  if (Object.keys(headers).length === 0) return source
  const credentials = async (): Promise<Credentials> => {
    const own = await source.credentials()
    return { ...own, headers: { ...own.headers, ...headers } }
  }
  return { ...source, credentials }
}

interface UserContext {
  /** The name of the user's entry. */
  readonly name: string
  /** Reads the kubeconfig again, and reports whether the context still leads to the same server. */
  isSameServer(): boolean
  /** Whether the server's address begins with `https`. */
  readonly isTls: boolean
  readonly source: KubeconfigSource
  readonly cluster: Fields
  readonly ca: string | undefined
  readonly clock: Clock
  readonly console: PluginConsole | undefined
}

function ownCredentials(
  user: Fields,
  { name, isSameServer, source, cluster, ca, clock, console }: UserContext,
): CredentialSource {
  if (user['auth-provider'] && !text(user, 'token')) {
    const [login, keyPair] = [
      oidcCredentials({ name, user, isSameServer }, source, clock),
      keyPairOf(user, readerOf(source.directory), clock),
    ]
    return { ...login, credentials: async () => ({ ...(await login.credentials()), ...(await keyPair.get()) }) }
  }
  if (!user['exec'] || OWN_CREDENTIALS.some((name) => text(user, name)))
    return plainCredentials(user, readerOf(source.directory), clock)
  const exec = fieldsOf(user['exec'])
  return execCredentials({ command: commandOf(exec, source), exec, cluster: clusterInfo(cluster, ca), console }, clock)
}

/**
 * Returns what a request sends for this user. As in kubectl, credentials go only over TLS, because anybody on the way
 * could read them. Impersonation is always sent: without it, a request through `kubectl proxy` would have the proxy's rights.
 */
export const credentialsOfUser = (user: Fields, context: UserContext): CredentialSource =>
  withHeaders(ownCredentials(context.isTls ? user : {}, context), impersonationHeaders(user))
