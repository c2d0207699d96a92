/** One POST to a service outside Kubernetes. Redirects are not followed, so credentials reach only the configured address. */
import { Agent, type Dispatcher, ProxyAgent, request } from 'undici'
import { isRecord } from '../base/is-record.ts'
import { systemCertificates } from './system-ca.ts'

export interface PostRequest {
  readonly body: string
  readonly headers: Readonly<Record<string, string>>
  readonly signal: AbortSignal
  readonly maxResponseBytes: number
  /** CA certificates in PEM. Default: the system trust store. */
  readonly ca?: string | undefined
  readonly proxy?: URL | undefined
}

export interface PostResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly text: string
}

/** The message is only a code such as `ECONNREFUSED`: the system's own text may quote a secret URL. */
export class PostError extends Error {
  override readonly name = 'PostError'

  get tooLarge(): boolean {
    return this.message === 'UND_ERR_RES_EXCEEDED_MAX_SIZE'
  }
}

/** @throws PostError if no complete response arrives */
export async function post(url: string, options: PostRequest): Promise<PostResponse> {
  const { body, signal } = options
  const headers = { ...options.headers, 'user-agent': 'kobe' }
  const dispatcher = dispatcherFor(options)
  try {
    const response = await request(url, { method: 'POST', headers, body, signal, dispatcher })
    return { status: response.statusCode, headers: response.headers, text: await response.body.text() }
  } catch (cause) {
    throw new PostError(String(isRecord(cause) ? (cause['code'] ?? cause['name']) : cause), { cause })
  } finally {
    await dispatcher.destroy()
  }
}

function dispatcherFor({ ca, proxy, signal, maxResponseBytes }: PostRequest): Dispatcher {
  const tls = { ca: ca ?? systemCertificates(), signal }
  const common = { maxResponseSize: maxResponseBytes, allowH2: false }
  if (proxy === undefined) return new Agent({ ...common, connect: tls })
  return new ProxyAgent({ ...common, uri: proxy.href, requestTls: tls, proxyTls: { ca: systemCertificates(), signal } })
}
