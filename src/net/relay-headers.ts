/** Which headers cross a relay. Works on raw header lists, so order, case and repetition stay as they were sent. */

export type RawHeaders = readonly string[]

/** RFC 9110, 7.6.1. */
const HOP_BY_HOP =
  /^(connection|keep-alive|proxy-(authenticate|authorization|connection)|te|trailer|transfer-encoding|upgrade)$/
/** The destination must neither learn the caller's credentials, nor believe what the caller claims about itself. */
const IDENTITY = /^(authorization|host|expect|x-remote-.*)$/
/** Browsers cannot set headers on a WebSocket, so they send the token as a subprotocol. */
const TOKEN_SUBPROTOCOL = 'base64url.bearer.authorization.k8s.io.'

/** Where a request claims to come from. */
export const ORIGIN_HEADERS = /^(forwarded|x-real-ip|x-forwarded-.*)$/

const itemsOf = (value: string): string[] => value.split(',').map((item) => item.trim())

export const carriesToken = (protocol: string): boolean => protocol.startsWith(TOKEN_SUBPROTOCOL)

export function subprotocolToken(protocols = ''): string | undefined {
  const carrier = itemsOf(protocols).find(carriesToken)
  return carrier && Buffer.from(carrier.slice(TOKEN_SUBPROTOCOL.length), 'base64url').toString()
}

/** `withheld` matches further names, in lower case. */
export const requestHeaders = (raw: RawHeaders, withheld: RegExp): string[] =>
  endToEnd(raw, (name, value) => {
    if (IDENTITY.test(name) || withheld.test(name)) return undefined
    if (!value.includes(TOKEN_SUBPROTOCOL)) return value
    const others = itemsOf(value).filter((protocol) => !carriesToken(protocol))
    return others.join(', ') || undefined
  })

/** A `requestId` replaces that of the destination. */
export function responseHeaders(raw: RawHeaders, requestId: string | undefined): string[] {
  if (requestId === undefined) return endToEnd(raw, (_, value) => value)
  return [...endToEnd(raw, (name, value) => (name === 'x-request-id' ? undefined : value)), 'x-request-id', requestId]
}

/** Leaves out what is about the connection, and each header for which `passed` returns undefined. */
function endToEnd(raw: RawHeaders, passed: (name: string, value: string) => string | undefined): string[] {
  // `Connection` lists more hop-by-hop headers, but a handshake cannot do without those of WebSocket.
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
