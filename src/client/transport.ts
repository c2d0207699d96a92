/**
 * Sends a single HTTP request with `node:http` or `node:https`. `fetch` is not used, because loading it would make each
 * command a third slower, and it accepts no custom CA.
 */

import type { IncomingMessage } from 'node:http'
import { codeOf } from '../base/error-code.ts'
import { errorMessage } from '../base/error-message.ts'
import { isRecord } from '../base/is-record.ts'
import { readBounded } from '../net/bounded-read.ts'
import { isLoopback, ProxyError } from '../net/proxy.ts'
import { KobeError } from './errors.ts'
import { openRequest } from './open-request.ts'

/** A credential that can change from request to request, such as an SSH signature or an OIDC token that is renewed. */
export interface Credentials {
  /**
   * Returns the `Authorization` header for a request.
   * @throws KobeError if the user is not logged in, or the login cannot be used.
   */
  authorize(request: {
    readonly method: string
    readonly path: string
    readonly body: Buffer | undefined
  }): Promise<string>
  /** Called with the `Authorization` header that got a 401. If it resolves to true, the request is sent once more. */
  renew?(refused: string): Promise<boolean>
  /** Returns the bearer token if it is the last one that this credential can give. */
  lastToken?(): string | undefined
  /** The advice that the user gets after a 401. */
  readonly fix: string
}

export interface ApiTarget {
  /** Base URL, such as `http://127.0.0.1:7080`. */
  readonly endpoint: string
  readonly token?: string
  /** The login that authorizes requests if there is no `token`. */
  readonly credentials?: Credentials
  /** The CA certificate of an https endpoint, as PEM text. By default, the system's CAs are used. */
  readonly ca?: string
  /** Where the endpoint came from, for error messages. */
  readonly source: string
  /** The target's name in a config file, if it comes from one. */
  readonly name?: string
}

export interface ApiRequest {
  readonly method: string
  /** Path and query, beginning with `/`. */
  readonly path: string
  /** The request body. A Buffer is sent unchanged, and anything else as JSON. */
  readonly body?: unknown
  /** Headers that are added to the default headers, and override those of the same name. */
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal | undefined
  /** How long the connection may be inactive before the request fails. Default 90 s. */
  readonly timeoutMs?: number | undefined
  /** The size limit of the response; default 64 MiB. A larger response fails with an error whose cause has the code `EMSGSIZE`. */
  readonly maxResponseBytes?: number
}

export interface ApiResponse {
  readonly status: number
  /** The parsed body if it is JSON, its text if it is not, or undefined if it is empty. */
  readonly body: unknown
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

/** The default inactivity timeout of a request. It exceeds the server's longest long poll, which is 60 s. */
export const ANSWER_TIMEOUT_MS = 90_000
/**
 * The timeout for connecting. It is short, because a Kubernetes Service keeps sending a connection's packets to the pod
 * it first picked, even if that pod is lost. Only a new connection can reach another pod.
 */
const CONNECT_TIMEOUT_MS = 10_000
/** The default size limit of a response. */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024

/**
 * Sends one request and returns the response, whatever its status. An abort throws the signal's reason.
 * @throws KobeError with the code `unreachable` if there is no response.
 */
export const exchange = (target: ApiTarget, request: ApiRequest): Promise<ApiResponse> =>
  transfer(target, request, (incoming) => readAnswer(incoming, request.maxResponseBytes))

/**
 * Works like `exchange`, but streams the body of a successful response to `onText`. It resolves when the server ends
 * the response, and throws a `KobeError` with the code `unreachable` if the connection breaks.
 */
export const exchangeStream = (
  target: ApiTarget,
  request: ApiRequest,
  onText: (text: string) => void,
): Promise<ApiResponse> => transfer(target, request, (incoming) => readPieces(incoming, onText))

type Reader = (incoming: IncomingMessage) => Promise<ApiResponse>

async function transfer(target: ApiTarget, request: ApiRequest, read: Reader): Promise<ApiResponse> {
  const { method, path } = request
  const body =
    request.body === undefined || Buffer.isBuffer(request.body)
      ? request.body
      : Buffer.from(JSON.stringify(request.body))
  const credentials = target.token === undefined ? target.credentials : undefined
  if (credentials === undefined) return await send(target, request, body, read)
  const sendWith = (authorization: string) =>
    send(target, { ...request, headers: { ...request.headers, authorization } }, body, read)
  const first = await credentials.authorize({ method, path, body })
  const response = await sendWith(first)
  if (response.status !== 401 || !(await credentials.renew?.(first))) return response
  return await sendWith(await credentials.authorize({ method, path, body }))
}

async function send(
  target: ApiTarget,
  request: ApiRequest,
  payload: Buffer | undefined,
  read: Reader,
): Promise<ApiResponse> {
  request.signal?.throwIfAborted()
  const url = new URL(request.path.replace(/^\/+/, ''), target.endpoint.replace(/\/*$/, '/'))
  const { method, signal, timeoutMs = ANSWER_TIMEOUT_MS } = request
  const headers = { ...headersOf(target, payload), ...request.headers }
  const connectMs = Math.min(timeoutMs, CONNECT_TIMEOUT_MS)
  try {
    const outgoing = await openRequest(url, { method, headers, signal, timeout: connectMs }, target.ca)
    return await new Promise<ApiResponse>((resolve, reject) => {
      outgoing.on('response', (incoming) => {
        read(incoming).then(resolve, reject)
      })
      // This timeout replaces the connect timeout once the socket is connected. The callback handles both.
      outgoing.setTimeout(timeoutMs, () => {
        const connected = outgoing.socket?.connecting !== true
        const ms = connected ? timeoutMs : connectMs
        outgoing.destroy(
          Object.assign(new Error(`no response within ${ms / 1000} s`), { code: 'ETIMEDOUT', connected }),
        )
      })
      outgoing.on('error', reject)
      outgoing.end(payload)
    })
  } catch (error) {
    request.signal?.throwIfAborted()
    throw unreachable(target, error)
  }
}

async function readAnswer(incoming: IncomingMessage, maxBytes = MAX_ANSWER_BYTES): Promise<ApiResponse> {
  const body = await readBounded(incoming, 'the response', maxBytes)
  return { ...headOf(incoming), body: parse(body.toString('utf8')) }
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
  return new KobeError('unreachable', `cannot reach Kobe at ${target.endpoint}`, {
    why: `${textOf(error, codeOf(error))} (endpoint from ${target.source})`,
    fix: fixFor(target, error),
    cause: error,
  })
}

const PASS_THE_CA =
  'pass the CA of the server with --ca or KOBE_CA; a self-issued one is tls/ca.crt in its state directory'
const CHECK_SCHEME = 'wrong protocol for this port: check http:// or https:// in the endpoint'
const RENEW = 'renew the certificate of the server, or of the CA given with --ca'
const CHECK_NETWORK = 'check the network path to the endpoint, and that the operator runs'
/** The advice for each connection error that a retry cannot fix. These errors happen before the server has read the request. */
const FIX_BY_CODE: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: PASS_THE_CA,
  SELF_SIGNED_CERT_IN_CHAIN: PASS_THE_CA,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: PASS_THE_CA,
  UNABLE_TO_GET_ISSUER_CERT: PASS_THE_CA,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: PASS_THE_CA,
  CERT_SIGNATURE_FAILURE: PASS_THE_CA,
  CERT_HAS_EXPIRED: RENEW,
  CERT_NOT_YET_VALID: 'compare the clocks of this machine and of the server',
  ERR_TLS_CERT_ALTNAME_INVALID:
    'use a host name that the certificate covers, or start the server with this --public-url',
  EPROTO: CHECK_SCHEME,
  HPE_INVALID_CONSTANT: CHECK_SCHEME,
  ENOTFOUND: 'check the host name in the endpoint',
}

export const isMisconfigured = ({ cause }: KobeError): boolean => codeOf(cause) in FIX_BY_CODE

/** Reports whether the failed request may have reached the server. False means that it certainly did not. */
export function wasSent(error: KobeError): boolean {
  const { cause } = error
  const neverConnected = cause instanceof ProxyError || (isRecord(cause) && cause['connected'] === false)
  return !(neverConnected || isMisconfigured(error) || ['ECONNREFUSED', 'EAI_AGAIN'].includes(codeOf(cause)))
}

function fixFor({ endpoint, name }: ApiTarget, error: unknown): string {
  if (error instanceof ProxyError) return 'check HTTPS_PROXY, HTTP_PROXY and NO_PROXY'
  const code = codeOf(error)
  // A named target on loopback is usually a port-forward to a remote server.
  const isLocal = name === undefined && isLoopback(new URL(endpoint))
  if (!isLocal || code === 'ETIMEDOUT') return FIX_BY_CODE[code] ?? CHECK_NETWORK
  if (code === 'CERT_HAS_EXPIRED') return `${RENEW}; \`kobe up\` renews its own when it is restarted`
  if (['ECONNRESET', 'EPIPE'].includes(code)) return 'check the log of the server, and of any proxy in front of it'
  return FIX_BY_CODE[code] ?? 'start it with `kobe up` (`npm start` in a clone), or set --endpoint or KOBE_ENDPOINT'
}

function textOf(error: unknown, code: string): string {
  if (error instanceof AggregateError && error.errors.length > 0) return textOf(error.errors[0], code)
  const text = errorMessage(error)
  return text === '' ? code : text
}
