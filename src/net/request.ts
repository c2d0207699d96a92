/** Sends requests to services outside Kubernetes. `request` follows no redirects, so credentials reach only the configured address. */
import type { LookupFunction } from 'node:net'
import { createSecureContext } from 'node:tls'
import { Agent, Client, type Dispatcher, ProxyAgent, request as send } from 'undici'
import { isRecord } from '../base/is-record.ts'
import { once } from '../base/once.ts'
import { processEnv } from '../config.ts'
import { proxyFor } from './proxy.ts'
import { systemCertificates } from './system-ca.ts'

export interface RequestOptions {
  /** With a body the request is a POST, otherwise a GET. */
  readonly body?: string | undefined
  readonly headers?: Readonly<Record<string, string>>
  readonly signal: AbortSignal
  /** The size limit for the response body. If it is 0, the body is not read. */
  readonly maxResponseBytes: number
  /** The proxy to connect through, or undefined for a direct connection. */
  readonly proxy: URL | undefined
  /** CA certificates in PEM. Default: the system trust store. */
  readonly ca?: string | undefined
  /** The client certificate and its key, in PEM. */
  readonly clientCertificate?: { readonly cert: string; readonly key: string }
  /** Skips verification of the server's certificate. Use it only for requests that carry no credential. */
  readonly skipVerification?: true
  /** Resolves the host of a direct connection. Default: the system's resolver. */
  readonly lookup?: LookupFunction
}

export interface OutsideResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly text: string
}

/** A failed request. The message is only a code such as `ECONNREFUSED`, because the underlying error may quote a secret URL. */
export class RequestError extends Error {
  override readonly name = 'RequestError'

  get tooLarge(): boolean {
    return this.message === 'UND_ERR_RES_EXCEEDED_MAX_SIZE'
  }
}

/**
 * Returns the proxy that this process's environment variables choose for the URL, if any.
 * @throws ProxyError if the proxy variable is not an http or https URL
 */
export const environmentProxy = (url: URL): URL | undefined => proxyFor(url, processEnv())

/**
 * Returns a URL for use in messages: without its login, and without the query, where signed URLs carry their signature.
 * A text that is not a URL is returned unchanged.
 */
export function shownUrl(url: string): string {
  const parts = URL.parse(url)
  return parts === null ? url : `${parts.protocol}//${parts.host}${parts.pathname === '/' ? '' : parts.pathname}`
}

/** @throws RequestError if no complete response arrives */
export async function request(url: string, options: RequestOptions): Promise<OutsideResponse> {
  const { body = null, signal, maxResponseBytes } = options
  const headers = { ...options.headers, 'user-agent': 'kobe' }
  const dispatcher = dispatcherFor(options)
  try {
    const response = await send(url, { method: body === null ? 'GET' : 'POST', headers, body, signal, dispatcher })
    const text = maxResponseBytes === 0 ? '' : await response.body.text()
    return { status: response.statusCode, headers: response.headers, text }
  } catch (cause) {
    throw new RequestError(codeOf(cause), { cause })
  } finally {
    await dispatcher.destroy()
  }
}

const MAX_REDIRECTS = 5
const STALL_TIMEOUT_MS = 60_000

/**
 * Streams a large file. It follows redirects, since it sends no credentials, but never from HTTPS to HTTP.
 * @throws RequestError if the download fails
 */
export async function* download(url: string, signal: AbortSignal, redirects = MAX_REDIRECTS): AsyncIterable<Buffer> {
  const dispatcher = dispatcherFor({ signal, maxResponseBytes: 0, proxy: environmentProxy(new URL(url)) })
  try {
    const limits = { headersTimeout: STALL_TIMEOUT_MS, bodyTimeout: STALL_TIMEOUT_MS }
    const { statusCode, headers, body } = await send(url, {
      headers: { 'user-agent': 'kobe' },
      signal,
      dispatcher,
      ...limits,
    })
    if (statusCode === 200) return yield* body
    await body.dump()
    const next = headers['location'] && new URL(String(headers['location']), url)
    if (!next || redirects === 0 || !['https:', new URL(url).protocol].includes(next.protocol))
      throw new RequestError(`HTTP ${statusCode}`)
    yield* download(next.href, signal, redirects - 1)
  } catch (cause) {
    throw cause instanceof RequestError ? cause : new RequestError(codeOf(cause), { cause })
  } finally {
    await dispatcher.destroy()
  }
}

/**
 * Returns a familiar code for an error. undici's code for a closed connection becomes ECONNRESET, and a DOMException,
 * whose code is a number, gives its name.
 */
function codeOf(error: unknown): string {
  if (!isRecord(error)) return String(error)
  if (error['code'] === 'UND_ERR_SOCKET') return 'ECONNRESET'
  return typeof error['code'] === 'string' ? error['code'] : String(error['name'])
}

/** Returns TLS options that trust the system's CAs. They are built once, because loading several hundred certificates blocks the thread. */
export const systemTrust = once(() => ({ secureContext: createSecureContext({ ca: systemCertificates() }) }))

/** Creates a dispatcher for a single request. Connections are not shared, so each uses the CAs and DNS lookup of its own request. */
function dispatcherFor(options: RequestOptions): Dispatcher {
  const { ca, clientCertificate, skipVerification, lookup, proxy, signal, maxResponseBytes } = options
  const trust = (ca ?? clientCertificate) === undefined ? systemTrust() : { ca: ca ?? systemCertificates() }
  const tls = { ...trust, ...clientCertificate, ...(skipVerification && { rejectUnauthorized: false }), signal }
  const common = { maxResponseSize: maxResponseBytes || -1, allowH2: false }
  if (proxy === undefined) return new Agent({ ...common, connect: { ...tls, ...(lookup && { lookup }) } })
  // Without a factory, undici drops the size limit when it forwards plain HTTP.
  const factory = (origin: string | URL, given: object): Dispatcher => new Client(origin, { ...given, ...common })
  return new ProxyAgent({
    ...common,
    factory,
    uri: proxy.href,
    requestTls: tls,
    proxyTls: { ...systemTrust(), signal },
  })
}
