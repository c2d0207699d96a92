import type { Agent } from 'node:http'
import https from 'node:https'
import { isIPv6 } from 'node:net'
import { type ConnectionOptions, connect } from 'node:tls'
import { openTunnel } from './proxy.ts'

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
    openTunnel(proxy, server)
      .then((socket) => (isSecure ? connect({ ...(options as ConnectionOptions), socket }) : socket))
      .then((socket) => done(null, socket), done)
    return undefined
  }
  return agent
}
