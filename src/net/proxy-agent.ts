import type { Agent } from 'node:http'
import https from 'node:https'
import { isIPv6, type Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { errorMessage } from '../base/error-message.ts'
import { hostOf, openTunnel, ProxyError, portOf, secureTunnel, TUNNEL_TIMEOUT_MS } from './proxy.ts'

/** The schemes of the proxies that `throughProxy` can use. */
export const PROXY_SCHEMES: readonly string[] = ['http', 'https', 'socks5', 'socks5h']

/** As in kubectl, the proxy resolves the server's name, which may exist only in its network. */
async function openSocksTunnel(proxy: URL, server: URL): Promise<Socket> {
  const { SocksClient } = await import('socks')
  const login = proxy.username && {
    userId: decodeURIComponent(proxy.username),
    password: decodeURIComponent(proxy.password),
  }
  try {
    const { socket } = await SocksClient.createConnection({
      proxy: { type: 5, host: hostOf(proxy), port: Number(proxy.port || 1080), ...login },
      command: 'connect',
      destination: { host: hostOf(server), port: Number(portOf(server)) },
      timeout: TUNNEL_TIMEOUT_MS,
    })
    return socket
  } catch (error) {
    // The library's error is not kept as the cause, because it carries the proxy's password.
    throw new ProxyError(`cannot connect through proxy ${proxy.protocol}//${proxy.host}: ${errorMessage(error)}`)
  }
}

/** Makes the agent tunnel each connection through the proxy that `proxyOf` chooses for it, if any. TLS is end to end. */
export function throughProxy<A extends Agent>(agent: A, proxyOf: (server: URL) => URL | undefined): A {
  const isSecure = agent instanceof https.Agent
  const connectDirectly = agent.createConnection.bind(agent)
  agent.createConnection = (options, callback) => {
    const host = isIPv6(options.host ?? '') ? `[${options.host}]` : options.host
    const server = new URL(`${isSecure ? 'https' : 'http'}://${host}:${options.port}`)
    const proxy = proxyOf(server)
    if (proxy === undefined) return connectDirectly(options, callback)
    const done = callback as (error: Error | null, socket?: unknown) => void
    const open = proxy.protocol.startsWith('socks') ? openSocksTunnel : openTunnel
    open(proxy, server)
      .then((socket) => (isSecure ? secureTunnel(socket, options as ConnectionOptions) : socket))
      .then((socket) => done(null, socket), done)
    return undefined
  }
  return agent
}
