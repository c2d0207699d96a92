/**
 * Serves the HTTP and HTTPS ports of `kobe with-lease --local`. Until the operator has started, ordinary requests for
 * the leased cluster are relayed straight to that cluster. Other requests start the operator. Once it runs, it handles
 * all requests.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { errorMessage, toError } from '../../../../base/error-message.ts'
import { destinationIn, type Guest } from '../../../../http/connect/guest.ts'
import { routeOf } from '../../../../http/connect/route.ts'
import { type RunningHttp, type ServedApp, startHttp } from '../../../../http/listen.ts'
import type { ServingTls } from '../../../../http/serving-tls.ts'
import { forward, type Relay } from '../../../../net/relay.ts'
import { ORIGIN_HEADERS } from '../../../../net/relay-headers.ts'

export const LOOPBACK = '127.0.0.1'

export interface FrontOptions {
  readonly tls: ServingTls
  /** Returns the operator's HTTP app, or undefined until the operator has started and knows the lease. */
  started(): ServedApp | undefined
  start(): Promise<ServedApp>
  /** Returns the lease and cluster that are served while the operator has not started, if there is such a lease. */
  early(): { readonly id: string; readonly token: string; readonly guest: Guest } | undefined
}

const relayOf = (guest: Guest, target: string, incoming: IncomingMessage, signal: AbortSignal): Relay => ({
  incoming,
  destination: destinationIn(guest, target),
  withheld: ORIGIN_HEADERS,
  signal,
  errorOf: (cause) => cause,
})

export function startFront({ tls, started, start, early }: FrontOptions): Promise<RunningHttp> {
  const closing = new AbortController()
  const leaseOfToken = (token: string): string | undefined => (token === early()?.token ? early()?.id : undefined)

  function earlyGuest({ leaseName, token }: NonNullable<ReturnType<typeof routeOf>>): Guest | undefined {
    const lease = started() === undefined ? early() : undefined
    return lease !== undefined && leaseName === lease.id && token === lease.token ? lease.guest : undefined
  }

  async function relay(guest: Guest, target: string, incoming: IncomingMessage, outgoing: ServerResponse) {
    const gone = new AbortController()
    outgoing.once('close', () => outgoing.writableFinished || gone.abort())
    const signal = AbortSignal.any([gone.signal, closing.signal])
    await forward(relayOf(guest, target, incoming, signal), outgoing).catch((error: unknown) => {
      if (outgoing.headersSent || signal.aborted) throw error
      // The failure is answered with a 502. A client would take a closed connection to mean that Kobe is down, and not
      // that the cluster is.
      outgoing
        .writeHead(502, { 'content-type': 'text/plain' })
        .end(`Failed to reach the leased cluster: ${errorMessage(error)}`)
    })
  }

  const app: ServedApp = {
    ready: () => Promise.resolve(),
    close: async () => closing.abort(),
    routing(incoming, outgoing) {
      start().then(
        (operator) => operator.routing(incoming, outgoing),
        (error: unknown) => outgoing.destroy(toError(error)),
      )
    },
    connectProxy: {
      route: (incoming) => started()?.connectProxy.route(incoming) ?? routeOf(incoming, leaseOfToken),
      async handle(route, incoming, outgoing) {
        const guest = earlyGuest(route)
        if (guest !== undefined) await relay(guest, route.target, incoming, outgoing)
        else await (await start()).connectProxy.handle(route, incoming, outgoing)
      },
      async handleUpgrade(route, incoming, client, head) {
        client.on('error', () => client.destroy())
        // Upgraded connections, such as exec and port-forward, always go through the operator, because it closes them
        // when their lease ends.
        await (await start()).connectProxy.handleUpgrade(route, incoming, client, head)
      },
      finishRequests: () => Promise.resolve(),
    },
  }
  return startHttp(app, { https: { host: LOOPBACK, port: 0, ...tls }, http: { host: LOOPBACK, port: 0 } })
}
