/** Sends the requests that use node:https: watches, each of which has a dedicated connection, and requests that go through a proxy. */

import type { IncomingMessage } from 'node:http'
import https from 'node:https'
import type { ConnectionOptions } from 'node:tls'
import { unbracketed } from '../../base/unbracketed.ts'
import { nodeHttp } from '../../net/node-http.ts'
import { throughProxy } from '../../net/proxy-agent.ts'
import { type Cancellation, ConnectionFailure, ResponseTooLarge } from './cancellation.ts'
import type { Connection, Credentials } from './connection.ts'
import { KEEP_ALIVE_PROBE_MS } from './connection.ts'
import { answerOf, type HttpAnswer, type HttpRequest, headersOf, pathPrefix } from './http-request.ts'
import { MIN_TLS_VERSION, type SecureContextOf } from './secure-context.ts'

interface OwnConnections {
  /**
   * Sends a request, and resolves once the response headers have arrived. The body is a stream.
   * @throws ConnectionFailure if there was no response.
   */
  open(request: HttpRequest, credentials: Credentials, cancellation: Cancellation): Promise<IncomingMessage>
  disconnect(): void
}

export function createOwnConnections(
  connection: Connection,
  userAgent: string,
  secureContextOf: SecureContextOf,
): OwnConnections {
  const base = new URL(connection.server)
  const module = base.protocol === 'http:' ? nodeHttp : https
  const prefix = pathPrefix(connection.server)
  const tls = { minVersion: MIN_TLS_VERSION, ...connection.trust } as const
  const agent = connection.proxy
    ? throughProxy(new module.Agent({ keepAlive: true, timeout: 30_000 }), () => connection.proxy)
    : new module.Agent({ keepAlive: false })
  const identityOf = (credentials: Credentials): ConnectionOptions => ({
    cert: credentials.cert,
    key: credentials.key,
    secureContext: secureContextOf(credentials),
  })
  return {
    open: (request, credentials, cancellation) =>
      new Promise((resolve, reject) => {
        const outgoing = module.request({
          host: unbracketed(base.hostname),
          port: base.port === '' ? undefined : base.port,
          method: request.method,
          path: prefix + request.path,
          headers: headersOf(request, userAgent, credentials),
          agent,
          ...(base.protocol === 'https:' ? { ...tls, ...identityOf(credentials) } : {}),
        })
        // The probes keep a NAT gateway or a firewall from forgetting a quiet watch.
        outgoing.setSocketKeepAlive(true, KEEP_ALIVE_PROBE_MS)
        outgoing.on('response', resolve)
        outgoing.on('error', (error) => reject(new ConnectionFailure(error, outgoing.reusedSocket)))
        outgoing.end(request.body)
        cancellation.onCancel((reason) => outgoing.destroy(reason))
      }),
    disconnect: () => agent.destroy(),
  }
}

/**
 * Reads a whole response, up to `maxBytes`. It uses stream events, because setting up an async iterator costs more than
 * reading most responses.
 */
export function readAnswer(response: IncomingMessage, maxBytes: number, onData?: () => void): Promise<HttpAnswer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let bytes = 0
    response.on('data', (chunk: Buffer) => {
      onData?.()
      bytes += chunk.length
      if (bytes > maxBytes) response.destroy(new ResponseTooLarge(maxBytes))
      else chunks.push(chunk)
    })
    response.on('end', () => {
      resolve(answerOf(response.statusCode ?? 0, response.headers, Buffer.concat(chunks), maxBytes))
    })
    response.on('error', reject)
    response.on('close', () => {
      if (!response.complete) reject(Object.assign(new Error('the answer was cut'), { code: 'ECONNRESET' }))
    })
  })
}
