/** Opens a request the way kubectl would: through the proxy of the environment, trusting the system's CAs. */
import type { ClientRequest, OutgoingHttpHeaders, RequestOptions } from 'node:http'
import { isIP, type Socket } from 'node:net'
import { once } from '../base/once.ts'
import { processEnv } from '../config.ts'
import { nodeHttp } from '../net/node-http.ts'
import { hostOf, openTunnel, proxyFor, proxyHeaders, secureTunnel } from '../net/proxy.ts'

export type OpenOptions = Omit<RequestOptions, 'headers'> & { readonly headers: OutgoingHttpHeaders }

/**
 * Every request has an agent of Kobe's own, or its own socket. Under NODE_USE_ENV_PROXY, the global agents of Node.js
 * choose a proxy by other rules than `proxyFor`, and would send it the token that is meant for a server on loopback.
 */
const POOL = { keepAlive: true, timeout: 5_000 }
const plainAgent = once(() => new nodeHttp.Agent(POOL))
const secureAgent = once(async () => new (await import('node:https')).Agent(POOL))

/** Returns the TLS options that trust the system's CAs. They are built once, because parsing the CAs takes tens of milliseconds. */
const systemTrust = once(async () => {
  const { systemCertificates } = await import('../net/system-ca.ts')
  return { secureContext: (await import('node:tls')).createSecureContext({ ca: systemCertificates() }) }
})

export async function openRequest(url: URL, options: OpenOptions, ca: string | undefined): Promise<ClientRequest> {
  if (url.protocol === 'http:') return await openPlain(url, options, proxyFor(url, processEnv()))
  const { request } = await import('node:https')
  return request(url, { ...options, ...(await tlsOptions(url, ca, options.signal)) })
}

/** Returns the options with which `https.request` reaches the URL: the trusted CAs, and a tunnel if there is a proxy. */
export async function tlsOptions(url: URL, ca: string | undefined, signal: AbortSignal | undefined): Promise<object> {
  const proxy = proxyFor(url, processEnv())
  // As in kubectl, `ca` may be an intermediate CA. Without `allowPartialTrustChain`, OpenSSL insists on a self-signed root.
  const trust = ca === undefined ? await systemTrust() : { ca, allowPartialTrustChain: true }
  if (proxy === undefined) return { ...trust, agent: await secureAgent() }
  const socket = await openTunnel(proxy, url, signal)
  const host = hostOf(url)
  const options = { ...trust, host, servername: isIP(host) === 0 ? host : '' }
  const createConnection = (_: unknown, done: (error: Error | null, socket?: Socket) => void): void => {
    secureTunnel(socket, options, signal).then((secure) => done(null, secure), done)
  }
  return { defaultPort: 443, createConnection }
}

async function openPlain(url: URL, options: OpenOptions, proxy: URL | undefined): Promise<ClientRequest> {
  if (proxy === undefined) return nodeHttp.request(url, { ...options, agent: plainAgent() })
  if (proxy.protocol === 'https:') {
    const socket = await openTunnel(proxy, url, options.signal)
    return nodeHttp.request(url, { ...options, createConnection: () => socket })
  }
  const headers = { ...options.headers, host: url.host, ...proxyHeaders(proxy) }
  return nodeHttp.request(proxy.origin, { ...options, path: url.href, headers, agent: plainAgent() })
}
