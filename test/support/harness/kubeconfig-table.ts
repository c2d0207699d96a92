/** Kubeconfigs as people have them, and a server that notes who a client has said it is, and through which proxy it came. */
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import https from 'node:https'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { parse, stringify } from 'yaml'
import { sendStatus } from '../fakes/scripted-server.ts'
import { createTestCertificates } from '../fixtures/certificates.ts'
import { kubeconfigText } from '../fixtures/kubeconfig.ts'

interface Row {
  readonly user?: object
  /** The fields beside `server`. The default trusts `ca.pem`. */
  readonly cluster?: object
  readonly proxy?: 'http' | 'socks5'
  readonly server?: (url: string) => string
  /** Returns the file's content for the plain YAML. */
  readonly savedAs?: (yaml: string) => string | Buffer
  /** Whether no request may reach the server. */
  readonly isRefused?: boolean
}

const TOKEN = { token: 'secret' }
const FILES = { 'client-certificate': 'client.pem', 'client-key': 'client.key' }
const AS = {
  as: 'bob',
  'as-groups': ['ops', 'dev'],
  'as-uid': '7',
  'as-user-extra': { 'example.com/scope': ['a', 'b'] },
}
const API_VERSION = 'client.authentication.k8s.io/v1'
const plugin = (file: string) => ({
  exec: { apiVersion: API_VERSION, command: './plugin', args: [file], interactiveMode: 'Never' },
})

const USERS: Readonly<Record<string, object>> = {
  'a token': TOKEN,
  'a token file': { tokenFile: 'token' },
  'a password': { username: 'bob', password: 'secret' },
  'a certificate': FILES,
  "a plugin's token": plugin('token.json'),
  "a plugin's certificate": plugin('certificate.json'),
  impersonation: { tokenFile: 'token', ...AS },
}

export const KUBECONFIGS: Readonly<Record<string, Row>> = {
  ...Object.fromEntries(
    Object.entries(USERS).flatMap(([name, user]) => [
      [name, { user }],
      [`${name} and an HTTP proxy`, { user, proxy: 'http' }],
      [`${name} and a SOCKS proxy`, { user, proxy: 'socks5' }],
    ]),
  ),
  'a token and a token file': { user: { ...TOKEN, tokenFile: 'token' } },
  'a token and a missing token file': { user: { ...TOKEN, tokenFile: 'missing' } },
  'a token and a plugin that fails': { user: { ...TOKEN, ...plugin('missing') } },
  'a certificate and a plugin': { user: { ...FILES, ...plugin('token.json') } },
  'a plugin and impersonation': { user: { ...plugin('token.json'), ...AS } },
  'a path after the host': { server: (url) => `${url}/clusters/a/` },
  'a query after the path': { server: (url) => `${url}/clusters/a?x=1` },
  'another server name': { cluster: { 'certificate-authority': 'ca.pem', 'tls-server-name': 'localhost' } },
  'yes for true': { cluster: { 'insecure-skip-tls-verify': true }, savedAs: (yaml) => yaml.replace('true', 'yes') },
  'CRLF line ends': { savedAs: (yaml) => yaml.replaceAll('\n', '\r\n') },
  'CR line ends': { savedAs: (yaml) => yaml.replaceAll('\n', '\r') },
  'a byte order mark': { savedAs: (yaml) => `\ufeff${yaml}` },
  'UTF-16': { savedAs: (yaml) => Buffer.from(`\ufeff${yaml}`, 'utf16le') },
  'JSON with tabs': { savedAs: (yaml) => JSON.stringify(parse(yaml), undefined, '\t') },
  'a second document': { savedAs: (yaml) => `${yaml}---\nkind: Other\n` },
  'no CA': { cluster: {}, isRefused: true },
  'a wrong server name': {
    cluster: { 'certificate-authority': 'ca.pem', 'tls-server-name': 'other' },
    isRefused: true,
  },
  'a missing token file': { user: { tokenFile: 'missing' }, isRefused: true },
  'a plugin that fails': { user: plugin('missing'), isRefused: true },
  'a proxy of an unknown kind': { cluster: { 'proxy-url': 'ftp://127.0.0.1:1' }, isRefused: true },
  'tabs for indentation': { savedAs: (yaml) => yaml.replaceAll('  ', '\t'), isRefused: true },
}

const certificates = await createTestCertificates()

/** Answers the handshake of RFC 1928, with the login of RFC 1929. It returns that login. */
async function greetSocks(socket: Socket): Promise<string> {
  const answer = async (reply: number[]): Promise<Buffer> => {
    const [request] = await once(socket, 'data')
    socket.write(Buffer.from(reply))
    return request
  }
  await answer([5, 2])
  const login = await answer([1, 0])
  await answer([5, 0, 0, 1, 0, 0, 0, 0, 0, 0])
  return login.toString('hex')
}

export async function startWitness() {
  await using cleanup = new AsyncDisposableStack()
  const { path: directory } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'kobe-kubeconfigs-')))
  const save = (name: string, content: string | Buffer): string => {
    writeFileSync(join(directory, name), content, { mode: 0o700 })
    return join(directory, name)
  }
  const { ca, client, server: certificate } = certificates
  const issued = (status: object) => JSON.stringify({ apiVersion: API_VERSION, kind: 'ExecCredential', status })
  for (const [name, content] of Object.entries({
    ...{ 'ca.pem': ca, 'client.pem': client.cert, 'client.key': client.key, token: 'from-the-file\n' },
    plugin: '#!/bin/sh\ncat "$(dirname "$0")/$1"',
    'token.json': issued({ token: 'from-the-plugin' }),
    'certificate.json': issued({ clientCertificateData: client.cert, clientKeyData: client.key }),
  }))
    save(name, content)

  async function listen(server: Server): Promise<number> {
    const sockets: Socket[] = []
    server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    cleanup.defer(() => {
      server.close()
      for (const socket of sockets) socket.destroy()
    })
    return (server.address() as AddressInfo).port
  }
  let first: object | undefined
  let proxyLogin: string | undefined
  const tls = { ...certificate, ca, requestCert: true, rejectUnauthorized: false }
  const port = await listen(
    https.createServer(tls, ({ url = '', headersDistinct, socket }, response) => {
      const headers = Object.entries(headersDistinct).filter(([name]) => /^(authorization|impersonate-)/.test(name))
      first ??= {
        prefix: url.split('/api')[0],
        headers: Object.fromEntries(headers),
        certificate: (socket as TLSSocket).getPeerCertificate().fingerprint,
        proxyLogin,
      }
      sendStatus(response, 403, 'Forbidden')
    }),
  )
  const relay = (socket: Socket, login: string | undefined): void => {
    proxyLogin = login
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined)
  }
  const proxies = {
    http: await listen(
      createHttpServer().on('connect', ({ headers }, socket: Socket) => {
        socket.write('HTTP/1.1 200 OK\r\n\r\n')
        relay(socket, headers['proxy-authorization'])
      }),
    ),
    socks5: await listen(
      createServer((socket) =>
        greetSocks(socket).then(
          (login) => relay(socket, login),
          () => socket.destroy(),
        ),
      ),
    ),
  }
  const owned = cleanup.move()
  return {
    directory,
    write(name: string): { file: string; isRefused: boolean } {
      const { user = TOKEN, cluster = { 'certificate-authority': 'ca.pem' }, proxy, ...row } = KUBECONFIGS[name] ?? {}
      const { server = String, savedAs = String, isRefused = false } = row
      const through = proxy && { 'proxy-url': `${proxy}://me:p%40ss@127.0.0.1:${proxies[proxy]}` }
      const config = JSON.parse(kubeconfigText(server(`https://127.0.0.1:${port}`), user, { ...cluster, ...through }))
      return { file: save('config', savedAs(stringify(config))), isRefused }
    },
    /** Returns the first request since the last call, if there was one. */
    takeFirstRequest(): object | undefined {
      const request = first
      first = proxyLogin = undefined
      return request
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}
