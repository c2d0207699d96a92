/**
 * Chooses cheap TLS key exchange curves for loopback connections. Nobody on the network can record that traffic, so
 * both sides skip the expensive post-quantum key exchange.
 */
import { isIPv6 } from 'node:net'
import { isLoopback } from './proxy.ts'

interface Curves {
  readonly ecdhCurve?: string
}

const CHEAP_CURVES = 'X25519:P-256'

/** Returns a client's curves if the URL is on loopback. The larger curves are offered too, because the server may not be Kobe's. */
export const clientCurves = (url: URL): Curves => (isLoopback(url) ? { ecdhCurve: `${CHEAP_CURVES}:P-384:P-521` } : {})

/**
 * Returns a server's curves if it listens on loopback. By default, Node.js would choose P-384 for a client that
 * offers no post-quantum key, which makes a handshake much more expensive.
 */
export function serverCurves(host: string): Curves {
  const url = URL.parse(`https://${isIPv6(host) ? `[${host}]` : host}`)
  return url !== null && isLoopback(url) ? { ecdhCurve: CHEAP_CURVES } : {}
}
