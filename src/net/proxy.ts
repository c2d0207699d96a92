/** Chooses an HTTP proxy from HTTPS_PROXY, HTTP_PROXY and NO_PROXY by the same rules as kubectl, and opens tunnels through it. */

import { once } from 'node:events'
import { isIP, type Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { unbracketed } from '../base/unbracketed.ts'
import { inRange } from './in-range.ts'
import { nodeHttp } from './node-http.ts'

type Variables = Readonly<Record<string, string | undefined>>

export class ProxyError extends Error {
  override readonly name = 'ProxyError'
}

const LOOPBACK = ['localhost', '127.0.0.0/8', '::1']

export const isLoopback = (url: URL): boolean => LOOPBACK.some((entry) => matches(entry, url))

/**
 * Returns the proxy to use for `url`, if any. Loopback is never proxied.
 * @throws ProxyError if the proxy variable is not a URL with one of the `schemes`
 */
export function proxyFor(url: URL, env: Variables, schemes: readonly string[] = ['http', 'https']): URL | undefined {
  const read = (name: string) => env[name] || env[name.toLowerCase()]
  const variable = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const value = read(variable)
  if (!value) return undefined
  const exceptions = read('NO_PROXY')?.match(/[^\s,]+/g) ?? []
  if (isLoopback(url) || exceptions.some((entry) => matches(entry.toLowerCase(), url))) return undefined
  const proxy = URL.parse(value.includes('://') ? value : `http://${value}`)
  if (proxy !== null && schemes.includes(proxy.protocol.slice(0, -1))) return proxy
  // The message does not quote the variable's value, which may contain a password.
  throw new ProxyError(`${variable} is not an ${schemes.map((scheme) => `${scheme}://`).join(' or ')} URL`)
}

export const hostOf = (url: URL): string => unbracketed(url.hostname)
export const portOf = (url: URL): string => url.port || (url.protocol === 'https:' ? '443' : '80')

/**
 * Reports whether a NO_PROXY entry matches the URL. An entry is `*`, an address, a CIDR range or a domain, with an
 * optional port. A domain with a leading dot matches only its subdomains.
 */
function matches(entry: string, url: URL): boolean {
  if (entry === '*') return true
  const [, name = entry, port] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? []
  if (port !== undefined && port !== portOf(url)) return false
  const host = hostOf(url)
  if (isIP(host) !== 0) return inRange(host, name)
  const domain = name.replace(/^\*\./, '.')
  return host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`)
}

export function proxyHeaders({ username, password }: URL): Record<string, string> {
  if (username === '') return {}
  const credentials = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64')
  return { 'proxy-authorization': `Basic ${credentials}` }
}

export const TUNNEL_TIMEOUT_MS = 30_000

/**
 * Opens a TCP connection to `url` through the proxy, with CONNECT.
 * @throws ProxyError if the proxy cannot be reached or refuses the connection
 */
export async function openTunnel(proxy: URL, url: URL, signal?: AbortSignal): Promise<Socket> {
  const secure = proxy.protocol === 'https:'
  const send = secure ? (await import('node:https')).request : nodeHttp.request
  const ca = secure ? (await import('./system-ca.ts')).systemCertificates() : undefined
  const path = `${url.hostname}:${portOf(url)}`
  const headers = { host: path, ...proxyHeaders(proxy) }
  // Set the server name, because Node.js would otherwise verify the proxy's certificate against the Host header, which names the target.
  const servername = isIP(hostOf(proxy)) === 0 ? proxy.hostname : ''
  const options = { method: 'CONNECT', path, headers, signal, ca, servername, agent: false, timeout: TUNNEL_TIMEOUT_MS }
  return await new Promise((resolve, reject) => {
    const request = send(proxy.origin, options)
    request.on('timeout', () => request.destroy(new Error('timed out')))
    request.on('error', (cause) =>
      reject(new ProxyError(`cannot reach proxy ${proxy.origin}: ${cause.message}`, { cause })),
    )
    request.on('connect', ({ statusCode, statusMessage }, socket) => {
      if (statusCode === 200) return resolve(socket.setTimeout(0))
      socket.destroy()
      reject(new ProxyError(`proxy ${proxy.origin} refused the connection: ${statusCode} ${statusMessage}`))
    })
    request.end()
  })
}

/**
 * Starts TLS in a tunnel, and returns the socket once the handshake is done. Hand it to a request at once: Node.js fails
 * a request with "socket hang up" if its socket has unread bytes, such as the server's part of the handshake.
 */
export async function secureTunnel(socket: Socket, options: ConnectionOptions, signal?: AbortSignal): Promise<Socket> {
  const { connect } = process.getBuiltinModule('node:tls')
  const secure = connect({ ...options, socket })
  const timer = setTimeout(() => secure.destroy(new Error('the TLS handshake timed out')), TUNNEL_TIMEOUT_MS)
  try {
    await once(secure, 'secureConnect', { signal })
    return secure
  } catch (error) {
    secure.destroy()
    throw error
  } finally {
    clearTimeout(timer)
  }
}
