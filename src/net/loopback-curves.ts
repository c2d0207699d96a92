/** The TLS key exchange on loopback. Nobody can record traffic there, so both sides leave out the expensive post-quantum key. */
import { isIPv6 } from 'node:net'
import { isLoopback } from './proxy.ts'

interface Curves {
  readonly ecdhCurve?: string
}

const CHEAP_CURVES = 'X25519:P-256'

/** A client also offers the larger curves, because the server may not be Kobe's. */
export const clientCurves = (url: URL): Curves => (isLoopback(url) ? { ecdhCurve: `${CHEAP_CURVES}:P-384:P-521` } : {})

/** By default, Node.js 24 chooses P-384 for such a client, which triples the cost of a handshake. */
export function serverCurves(host: string): Curves {
  const url = URL.parse(`https://${isIPv6(host) ? `[${host}]` : host}`)
  return url !== null && isLoopback(url) ? { ecdhCurve: CHEAP_CURVES } : {}
}
