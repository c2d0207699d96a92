/**
 * Fetches a user-supplied URL: HTTPS only, with verified TLS, and from public addresses only. A name is resolved once per hop and the
 * connection uses an address from that result, which prevents DNS rebinding. A proxy resolves the name again, so its own rules must keep it
 * from private addresses.
 */

import type { LookupAddress } from 'node:dns'
import { lookup as dnsLookup } from 'node:dns/promises'
import { isIP, type LookupFunction } from 'node:net'
import { errorMessage } from '../../../../base/error-message.ts'
import type { Clock } from '../../../../kube/clock.ts'
import { hostOf } from '../../../../net/proxy.ts'
import { environmentProxy, type OutsideResponse, RequestError, request } from '../../../../net/request.ts'
import { addressRefusal, hostRefusal } from './public-address.ts'

export const MAX_BODY_BYTES = 10 * 1024 * 1024
/** The timeout for the whole fetch, including redirects and the body. */
export const FETCH_TIMEOUT_MS = 5_000
const MAX_REDIRECTS = 5
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])
const HEADERS = { accept: '*/*', 'accept-encoding': 'identity' }

export type FetchResult =
  | { readonly state: 'answered'; readonly status: number; readonly text: string }
  /** Kobe's rules refuse the request, so a retry cannot help. */
  | { readonly state: 'refused'; readonly reason: string }
  /** There was no response: DNS, the connection or TLS failed, or the deadline passed. */
  | { readonly state: 'unreachable'; readonly reason: string }

interface FetchOptions {
  /** With `head`, the response body is not read. The default is `whole`. */
  readonly read?: 'whole' | 'head'
}

export type PublicFetch = (url: string, options?: FetchOptions) => Promise<FetchResult>

export interface PublicFetchDeps {
  readonly clock: Clock
  /** Resolves a host name. The default is the system's resolver. */
  readonly resolve?: (host: string) => Promise<readonly LookupAddress[]>
  /** Returns why a host name is refused, if it is. The default is `hostRefusal` from `public-address.ts`. */
  readonly hostRefusal?: (host: string) => string | undefined
  readonly addressRefusal?: (address: string) => string | undefined
  /** The trusted CA certificates, in PEM. The default is the system trust store. */
  readonly ca?: string
  /** Returns the proxy for a URL. The default follows the proxy environment variables. */
  readonly proxyFor?: (url: URL) => URL | undefined
  /** Sends one HTTP request. The default uses the network. */
  readonly request?: typeof request
}

class Refusal extends Error {}

interface Hop {
  readonly url: URL
  readonly signal: AbortSignal
}

interface Rules {
  readonly host: (host: string) => string | undefined
  readonly address: (address: string) => string | undefined
}

export function createPublicFetch(deps: PublicFetchDeps): PublicFetch {
  const rules = { host: deps.hostRefusal ?? hostRefusal, address: deps.addressRefusal ?? addressRefusal }
  const { resolve = systemResolve, proxyFor = environmentProxy, request: send = request, ca } = deps
  const open = async ({ url, signal }: Hop, maxResponseBytes: number): Promise<OutsideResponse> => {
    checkUrl(url, rules)
    const proxy = proxyFor(url)
    const addresses = await checkedAddresses({ url, signal }, resolve, rules).catch((error: unknown) => {
      // With a proxy, a failed DNS lookup is ignored, because in some networks only the proxy can resolve public names.
      if (proxy === undefined || error instanceof Refusal) throw error
      return []
    })
    return await send(url.href, { headers: HEADERS, signal, maxResponseBytes, ca, proxy, lookup: answering(addresses) })
  }
  return async (url, { read } = {}) => {
    const controller = new AbortController()
    const { signal } = controller
    const cancel = deps.clock.setTimer(FETCH_TIMEOUT_MS, () => controller.abort())
    try {
      const { status, text } = await follow(url, (next) =>
        open({ url: next, signal }, read === 'head' ? 0 : MAX_BODY_BYTES),
      )
      return { state: 'answered', status, text }
    } catch (error) {
      return explained(error, signal)
    } finally {
      cancel()
    }
  }
}

function explained(error: unknown, signal: AbortSignal): FetchResult {
  if (error instanceof Refusal) return { state: 'refused', reason: error.message }
  if (error instanceof RequestError && error.tooLarge)
    return { state: 'refused', reason: `the answer is larger than ${MAX_BODY_BYTES / 1024 / 1024} MiB` }
  const late = `no whole answer within ${FETCH_TIMEOUT_MS / 1000} s`
  const reason = errorMessage(error)
  return { state: 'unreachable', reason: signal.aborted ? late : reason }
}

async function follow(first: string, open: (url: URL) => Promise<OutsideResponse>): Promise<OutsideResponse> {
  let url = parsed(first)
  for (let redirects = 0; ; redirects++) {
    const response = await open(url)
    const { location } = response.headers
    if (!REDIRECTS.has(response.status) || typeof location !== 'string') return response
    if (redirects === MAX_REDIRECTS) throw new Refusal(`more than ${MAX_REDIRECTS} redirects`)
    url = parsed(location, url)
  }
}

function parsed(text: string, base?: URL): URL {
  const url = URL.parse(text, base?.href)
  if (url === null) throw new Refusal(`${JSON.stringify(text)} is not a URL`)
  return url
}

function checkUrl(url: URL, rules: Rules): void {
  if (url.protocol !== 'https:') throw new Refusal(`only https is allowed, not ${url.protocol.slice(0, -1)}`)
  if (url.username !== '' || url.password !== '') throw new Refusal('a URL with a user name or password is not allowed')
  const refusal = rules.host(url.hostname)
  if (refusal !== undefined) throw new Refusal(refusal)
}

/** Resolves a URL's host and returns its addresses. It throws a Refusal if any address is not allowed, even if others are public. */
async function checkedAddresses(
  { url, signal }: Hop,
  resolve: (host: string) => Promise<readonly LookupAddress[]>,
  rules: Rules,
): Promise<readonly LookupAddress[]> {
  const host = hostOf(url)
  const family = isIP(host)
  const addresses = family === 0 ? await unlessAborted(resolve(host), signal) : [{ address: host, family }]
  for (const { address } of addresses) {
    const refusal = rules.address(address)
    if (refusal !== undefined) throw new Refusal(family === 0 ? `${host}: ${refusal}` : refusal)
  }
  if (addresses.length === 0) throw new Error(`${host} has no address`)
  return addresses
}

/** A system DNS lookup cannot be cancelled, so this only stops waiting for it. */
function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  signal.throwIfAborted()
  const aborted = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(new Error('aborted')), { once: true })
  })
  return Promise.race([promise, aborted])
}

function answering(addresses: readonly LookupAddress[]): LookupFunction {
  return (_host, options, callback) => {
    const [first] = addresses
    if (options.all === true) callback(null, [...addresses])
    else callback(null, first?.address ?? '', first?.family)
  }
}

const systemResolve = (host: string): Promise<LookupAddress[]> => dnsLookup(host, { all: true })
