/** An HTTPS proxy in front of an API server that behaves like a busy cloud's load balancer and authenticator. */
import { once } from 'node:events'
import https from 'node:https'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream'
import { connectionOf } from '../../../src/kube/client/kube-client.ts'
import { createTestCertificates } from '../fixtures/certificates.ts'
import { sendStatus } from './scripted-server.ts'

export interface Unsteadiness {
  /** Every request with such a number gets a 429. */
  readonly throttlesEvery: number
  /** A token is the time of its issue in epoch seconds, and is accepted for this long. */
  readonly tokenSeconds: number
  /** A connection without data for this long is reset. */
  readonly idleMs: number
}

/** The proxy signs in to the API server with the credentials of `kubeconfig`. */
export async function startUnsteadyProxy(kubeconfig: string, { throttlesEvery, tokenSeconds, idleMs }: Unsteadiness) {
  const upstream = connectionOf({ kubeconfig })
  const { headers: signIn, ...identity } = await upstream.credentials()
  const agent = new https.Agent({ keepAlive: true, ...upstream.trust, ...identity })
  const { ca, server: certificate } = await createTestCertificates()
  const counts = { requests: 0, throttled: 0, expired: 0, closed: 0, podLists: 0, shortPodWatches: 0 }
  const server = https.createServer(certificate, (request, response) => {
    const { method, url = '', headers } = request
    const { authorization = '', host: _ours, ...others } = headers
    if (!(Date.now() / 1000 - Number(authorization.replace('Bearer ', '')) < tokenSeconds)) {
      counts.expired += 1
      return sendStatus(response, 401, 'Unauthorized')
    }
    if (++counts.requests % throttlesEvery === 0) {
      counts.throttled += 1
      return sendStatus(response.setHeader('retry-after', '1'), 429, 'TooManyRequests')
    }
    if (url === '/api/v1/pods?limit=500') counts.podLists += 1
    const { pathname, searchParams } = new URL(url, upstream.server)
    const watchMs = Number(searchParams.get('timeoutSeconds') ?? Number.NaN) * 1000
    if (pathname === '/api/v1/pods' && watchMs < idleMs) counts.shortPodWatches += 1
    const outgoing = https.request(upstream.server + url, { method, agent, headers: { ...others, ...signIn } })
    outgoing.on('response', (answer) => {
      // The client may have left, or its connection may have been cut as idle, while the API server was busy.
      if (response.destroyed) answer.destroy()
      else {
        response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders()
        pipeline(answer, response, () => undefined)
      }
    })
    return pipeline(request, outgoing, (error) => error && response.destroy())
  })
  // Node.js would otherwise announce its own, shorter timeout, which a load balancer does not.
  server.keepAliveTimeout = 0
  server.setTimeout(idleMs, (socket) => {
    counts.closed += 1
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    cluster: {
      server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      'certificate-authority-data': btoa(ca),
    },
    counts,
    [Symbol.dispose]() {
      server.close().closeAllConnections()
      agent.destroy()
    },
  }
}
