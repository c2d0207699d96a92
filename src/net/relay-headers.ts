/** Filters the headers of relayed requests and responses. It works on raw header lists, which preserve order, case and repetition. */

export type RawHeaders = readonly string[]

/** The hop-by-hop headers, which apply to a single connection and are never forwarded (RFC 9110, section 7.6.1). */
const HOP_BY_HOP =
  /^(connection|keep-alive|proxy-(authenticate|authorization|connection)|te|trailer|transfer-encoding|upgrade)$/
/**
 * Request headers that are not forwarded. `Host` and `Expect` apply only to the relay. The others carry the caller's
 * credential or an identity that it claims, which the destination must not get.
 */
const IDENTITY = /^(authorization|host|expect|x-remote-.*)$/
/** The prefix of the WebSocket subprotocol that carries a bearer token. Browsers use it because they cannot set headers on a WebSocket. */
const TOKEN_SUBPROTOCOL = 'base64url.bearer.authorization.k8s.io.'

/** The headers in which a request claims to have been forwarded from another address. */
export const ORIGIN_HEADERS = /^(forwarded|x-real-ip|x-forwarded-.*)$/

const itemsOf = (value: string): string[] => value.split(',').map((item) => item.trim())

export const carriesToken = (protocol: string): boolean => protocol.startsWith(TOKEN_SUBPROTOCOL)

export function subprotocolToken(protocols = ''): string | undefined {
  const carrier = itemsOf(protocols).find(carriesToken)
  return carrier && Buffer.from(carrier.slice(TOKEN_SUBPROTOCOL.length), 'base64url').toString()
}

/**
 * Returns the request headers to forward. It drops the hop-by-hop and `IDENTITY` headers, a token in a WebSocket
 * subprotocol, and the headers whose lower-case name matches `withheld`.
 */
export const requestHeaders = (raw: RawHeaders, withheld: RegExp): string[] =>
  endToEnd(raw, (name, value) => {
    if (IDENTITY.test(name) || withheld.test(name)) return undefined
    if (!value.includes(TOKEN_SUBPROTOCOL)) return value
    const others = itemsOf(value).filter((protocol) => !carriesToken(protocol))
    return others.join(', ') || undefined
  })

/** Returns the response headers to forward. If `requestId` is given, it replaces the destination's `x-request-id`. */
export function responseHeaders(raw: RawHeaders, requestId: string | undefined): string[] {
  if (requestId === undefined) return endToEnd(raw, (_, value) => value)
  return [...endToEnd(raw, (name, value) => (name === 'x-request-id' ? undefined : value)), 'x-request-id', requestId]
}

/** Returns the headers without the hop-by-hop ones. `passed` returns the value to forward for each of the rest, or undefined to drop it. */
function endToEnd(raw: RawHeaders, passed: (name: string, value: string) => string | undefined): string[] {
  // Headers named in `Connection` are hop-by-hop too. `Sec-WebSocket-*` headers are kept even then, because the handshake needs them.
  const lists = raw.filter((_, index) => index % 2 === 1 && raw[index - 1]?.toLowerCase() === 'connection')
  const listed = new Set(itemsOf(lists.join(',').toLowerCase()))
  const isListed = (name: string): boolean => listed.has(name) && !name.startsWith('sec-websocket-')
  const kept: string[] = []
  for (let index = 0; index < raw.length; index += 2) {
    const written = raw[index] ?? ''
    const name = written.toLowerCase()
    const value = HOP_BY_HOP.test(name) || isListed(name) ? undefined : passed(name, raw[index + 1] ?? '')
    if (value !== undefined) kept.push(written, value)
  }
  return kept
}
