/**
 * One HTTP exchange over plain `node:http(s)`: it starts faster than `fetch` by a third of the time of a whole command, and
 * it can trust a CA of its own.
 */

import type { IncomingMessage } from 'node:http'
import { ProxyError } from '../net/proxy.ts'
import { KobeError } from './errors.ts'
import { openRequest } from './open-request.ts'

export interface ApiTarget {
  /** Base URL, such as `http://127.0.0.1:7080`. */
  readonly endpoint: string
  readonly token?: string
  /** PEM of the CA that signed an https endpoint; absent: the system's. */
  readonly ca?: string
  /** Where the endpoint came from, for error messages. */
  readonly source: string
  /** Name of the configured target, if it is one. */
  readonly name?: string
}

export interface ApiRequest {
  readonly method: string
  /** Path and query, beginning with `/`. */
  readonly path: string
  /** Sent as JSON. */
  readonly body?: unknown
  /** Instead of, or beside, those that every request has. */
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal | undefined
  /** Milliseconds without a sign of life before the exchange is given up; default 90 s. */
  readonly timeoutMs?: number | undefined
}

export interface ApiResponse {
  readonly status: number
  /** Parsed JSON, the text of anything else, undefined when empty. */
  readonly body: unknown
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

/** Longer than the longest wait a request may ask of the server (60 s). */
const ANSWER_TIMEOUT_MS = 90_000
/** An answer larger than this is not one of Kobe. */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024

/** Any status is an answer; none at all is a `KobeError` `unreachable`. Rejects with the reason of `signal` once it aborts. */
export const exchange = (target: ApiTarget, request: ApiRequest): Promise<ApiResponse> =>
  transfer(target, request, readAnswer)

/**
 * The same for an answer that is read while it arrives: `onText` is given each piece of the body of a good answer, in order,
 * and the body of the result is empty then. Resolves when the server ends the answer; a connection that breaks is `unreachable`.
 */
export const exchangeStream = (
  target: ApiTarget,
  request: ApiRequest,
  onText: (text: string) => void,
): Promise<ApiResponse> => transfer(target, request, (incoming) => readPieces(incoming, onText))

async function transfer(
  target: ApiTarget,
  request: ApiRequest,
  read: (incoming: IncomingMessage) => Promise<ApiResponse>,
): Promise<ApiResponse> {
  request.signal?.throwIfAborted()
  const url = new URL(request.path.replace(/^\/+/, ''), target.endpoint.replace(/\/*$/, '/'))
  const payload = request.body === undefined ? undefined : Buffer.from(JSON.stringify(request.body))
  const { method, signal, timeoutMs = ANSWER_TIMEOUT_MS } = request
  const headers = { ...headersOf(target, payload), ...request.headers }
  try {
    const outgoing = await openRequest(url, { method, headers, signal, timeout: timeoutMs }, target.ca)
    return await new Promise<ApiResponse>((resolve, reject) => {
      outgoing.on('response', (incoming) => {
        read(incoming).then(resolve, reject)
      })
      outgoing.on('timeout', () => {
        outgoing.destroy(new Error(`no answer within ${timeoutMs / 1000} s`))
      })
      outgoing.on('error', reject)
      outgoing.end(payload)
    })
  } catch (error) {
    request.signal?.throwIfAborted()
    throw unreachable(target, error)
  }
}

async function readAnswer(incoming: IncomingMessage): Promise<ApiResponse> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of incoming as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    size += chunk.length
    if (size > MAX_ANSWER_BYTES) throw new Error('the answer is too large to be one of Kobe')
  }
  return { ...headOf(incoming), body: parse(Buffer.concat(chunks).toString('utf8')) }
}

async function readPieces(incoming: IncomingMessage, onText: (text: string) => void): Promise<ApiResponse> {
  const head = headOf(incoming)
  if (head.status >= 300) return await readAnswer(incoming)
  incoming.setEncoding('utf8')
  for await (const text of incoming as AsyncIterable<string>) onText(text)
  return { ...head, body: undefined }
}

const headOf = ({ statusCode = 0, headers }: IncomingMessage) => ({ status: statusCode, headers })

function headersOf(target: ApiTarget, payload: Buffer | undefined): Record<string, string | number> {
  return {
    accept: 'application/json',
    ...(target.token === undefined ? {} : { authorization: `Bearer ${target.token}` }),
    ...(payload === undefined ? {} : { 'content-type': 'application/json', 'content-length': payload.length }),
  }
}

function parse(text: string): unknown {
  if (text === '') return undefined
  try {
    return JSON.parse(text)
  } catch {
    // Not JSON, such as the error page of a proxy: the caller gets the text as it is.
    return text
  }
}

function unreachable(target: ApiTarget, error: unknown): KobeError {
  const { message, fix } = explain(error)
  return new KobeError('unreachable', `cannot reach Kobe at ${target.endpoint}`, {
    why: `${message} (endpoint from ${target.source})`,
    fix,
    cause: error,
  })
}

const NOT_TRUSTED = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'CERT_SIGNATURE_FAILURE',
])
const START_IT = 'start it with `npm start` (or `kobe up`), or name another one with --endpoint or KOBE_ENDPOINT'
const FIX_BY_CODE: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED:
    'renew the certificate of the server, or of the CA given with --ca; `kobe up` renews its own when it is restarted',
  CERT_NOT_YET_VALID: 'compare the clocks of this machine and of the server',
  ERR_TLS_CERT_ALTNAME_INVALID: 'use the host name that the certificate is made for',
  EPROTO: 'the server speaks another protocol on this port: compare http:// and https:// in the endpoint',
  HPE_INVALID_CONSTANT: 'the server speaks another protocol on this port: compare http:// and https:// in the endpoint',
  ENOTFOUND: 'check the host name in the endpoint',
}

function explain(error: unknown): { readonly message: string; readonly fix: string } {
  if (error instanceof ProxyError) return { message: error.message, fix: 'check HTTPS_PROXY, HTTP_PROXY and NO_PROXY' }
  const code = codeOf(error)
  const fix = NOT_TRUSTED.has(code)
    ? 'pass the CA of the server with --ca or KOBE_CA; a self-issued one is tls/ca.crt in its state directory'
    : (FIX_BY_CODE[code] ?? START_IT)
  return { message: textOf(error, code), fix }
}

/** Several addresses were tried: the first error stands for all. */
function codeOf(error: unknown): string {
  if (error instanceof AggregateError && error.errors.length > 0) return codeOf(error.errors[0])
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : ''
}

function textOf(error: unknown, code: string): string {
  if (error instanceof AggregateError && error.errors.length > 0) return textOf(error.errors[0], code)
  const text = error instanceof Error ? error.message : String(error)
  return text === '' ? code : text
}
