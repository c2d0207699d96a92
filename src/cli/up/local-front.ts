/** The ports of a `--local` run. They are open before its operator has started, and hand every request to it afterwards. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { toError } from '../../base/error-message.ts'
import { destinationIn, type Guest } from '../../http/connect/guest.ts'
import { routeOf } from '../../http/connect/route.ts'
import { type RunningHttp, type ServedApp, startHttp } from '../../http/listen.ts'
import type { ServingTls } from '../../http/serving-tls.ts'
import { forward } from '../../net/relay.ts'
import { ORIGIN_HEADERS } from '../../net/relay-headers.ts'

export const LOOPBACK = '127.0.0.1'

export interface FrontOptions {
  readonly tls: ServingTls
  /** The operator's app, once it knows the lease. */
  started(): ServedApp | undefined
  start(): Promise<ServedApp>
  /** The cluster that is served until then. */
  early(): { readonly id: string; readonly token: string; readonly guest: Guest } | undefined
}

export function startFront({ tls, started, start, early }: FrontOptions): Promise<RunningHttp> {
  const closing = new AbortController()
  const leaseOfToken = (token: string): string | undefined => (token === early()?.token ? early()?.id : undefined)

  async function relay(guest: Guest, target: string, incoming: IncomingMessage, outgoing: ServerResponse) {
    const gone = new AbortController()
    outgoing.once('close', () => outgoing.writableFinished || gone.abort())
    const signal = AbortSignal.any([gone.signal, closing.signal])
    const destination = destinationIn(guest, target)
    await forward({ incoming, destination, withheld: ORIGIN_HEADERS, signal, errorOf: (cause) => cause }, outgoing)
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
        const lease = started() === undefined ? early() : undefined
        if (lease !== undefined && route.leaseName === lease.id && route.token === lease.token)
          await relay(lease.guest, route.target, incoming, outgoing)
        else await (await start()).connectProxy.handle(route, incoming, outgoing)
      },
      async handleUpgrade(route, incoming, client, head) {
        client.on('error', () => client.destroy())
        await (await start()).connectProxy.handleUpgrade(route, incoming, client, head)
      },
      finishRequests: () => Promise.resolve(),
    },
  }
  return startHttp(app, { https: { host: LOOPBACK, port: 0, ...tls }, http: { host: LOOPBACK, port: 0 } })
}
