/**
 * Makes the HTTPS calls to webhooks. A host name is resolved once for each call, and the connection goes to exactly the
 * address that was checked against the allow list, so a second DNS answer cannot bypass the check. The client follows
 * no redirects, uses no proxy and sends no credentials.
 */

import { lookup } from 'node:dns/promises'
import type { IncomingMessage } from 'node:http'
import { Agent, type RequestOptions, request } from 'node:https'
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { errorMessage } from '../../../../base/error-message.ts'
import { unbracketed } from '../../../../base/unbracketed.ts'
import { at, listAt } from '../../builtin/fields.ts'
import { ApiError } from '../../errors.ts'
import type { WriteCore } from '../../registry/core.ts'
import { parseExactJson } from '../../schema/exact-integer.ts'
import { isDeeperThan, isObject, type JsonObject, MAX_DEPTH } from '../../schema/json.ts'
import { keyOf } from '../../store/entry.ts'
import type { Store } from '../../store/store.ts'
import type { ClientConfig, Endpoint, ServiceReference, WebhookAccess } from './access.ts'
import { ANYWHERE, isAllowed } from './address-guard.ts'
import { CallError, statusError, transportError } from './call-error.ts'

interface Network {
  lookup(host: string): Promise<readonly string[]>
  /** Opens the connection for a call. The default is a TLS connection. */
  connect?(options: RequestOptions): Duplex
}

const SYSTEM: Network = { lookup: async (host) => (await lookup(host, { all: true })).map(({ address }) => address) }

const IDLE_MS = 30_000
/**
 * The size limit of a webhook's response, unless four times the size of the request is more. A base64 patch for the
 * largest allowed object fits within it.
 */
const ANSWER_BYTES = 8 * 1024 * 1024

/** The host and port at which a webhook is served. `isOwn` means that the cluster's own pods answer there. */
type Route = Endpoint & { readonly isOwn?: true }

interface Call {
  readonly url: URL
  readonly ca: string | undefined
  readonly body: string
  readonly signal: AbortSignal
}

const noEndpoints = (name: string): string => `no endpoints available for service "${name}"`

const clients = new WeakMap<Store, WebhookClient>()

export function clientOf({ store, webhooks }: WriteCore): WebhookClient {
  return clients.getOrInsertComputed(store, () => new WebhookClient(store, webhooks))
}

export class WebhookClient {
  readonly #store: Pick<Store, 'get'>
  readonly #access: WebhookAccess
  readonly #network: Network
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS, maxFreeSockets: 25 })

  constructor(
    store: Pick<Store, 'get'>,
    access: WebhookAccess = { options: {}, closed: new AbortController().signal },
    network = SYSTEM,
  ) {
    this.#store = store
    this.#access = access
    this.#network = network
    if (network.connect !== undefined) this.#agent.createConnection = network.connect
    access.closed.addEventListener('abort', () => this.#agent.destroy())
  }

  get isStrict(): boolean {
    return this.#access.options.unserved === 'fail'
  }

  /** Returns the reason to skip a webhook whose Service has no running pod, or undefined if the webhook should be called. */
  async whySkipped({ service }: ClientConfig): Promise<string | undefined> {
    if (service === undefined || this.isStrict) return undefined
    const reference = { ...service, port: service.port ?? 443 }
    if (this.#access.options.maySkip?.(reference) === false) return undefined
    return await this.#routeToService(reference).then(
      () => undefined,
      (error: unknown) => {
        if (!(error instanceof CallError) || error.code !== 'Unserved') return undefined
        // In a cluster that only simulates pods, the Service may well have endpoints, so "no endpoints available" would mislead.
        const runsNoPods =
          this.#access.options.reachService === undefined && error.message === noEndpoints(service.name)
        return runsNoPods ? 'this cluster runs no containers' : error.message
      },
    )
  }

  /**
   * Posts `review` to the webhook, and returns the parsed response.
   * @throws CallError if the call fails, or ApiError 503 if it fails because this API server is closing
   */
  async post(config: ClientConfig, review: JsonObject, timeoutSeconds: number): Promise<JsonObject> {
    const url = urlOf(config)
    const query = `?timeout=${timeoutSeconds}s`
    const { closed } = this.#access
    const timeout = new AbortController()
    const timer = setTimeout(() => timeout.abort(), timeoutSeconds * 1000)
    const { signal } = timeout
    const expiry = new Promise<never>((_, reject) => {
      signal.addEventListener('abort', () => reject(new CallError('Failed', 'context deadline exceeded')))
    })
    let answer: Answer
    try {
      answer = await Promise.race([expiry, this.#send(config, url + query, JSON.stringify(review), signal)])
    } catch (error) {
      // A call that failed because this server is closing must not become a CallError, or `failurePolicy: Ignore` would
      // let the write through.
      if (closed.aborted) throw new ApiError(503, 'ServiceUnavailable', 'the API server is shutting down')
      throw new CallError(
        error instanceof CallError ? error.code : 'Failed',
        `Post "${url}${query}": ${errorMessage(error)}`,
      )
    } finally {
      clearTimeout(timer)
    }
    return parseAnswer(answer)
  }

  async #send(config: ClientConfig, address: string, body: string, signal: AbortSignal): Promise<Answer> {
    const url = new URL(address)
    const route = await this.#route(config)
    let failure: CallError | undefined
    for (const host of await this.#allowedAddresses(route)) {
      const endpoint = { host, port: route.port }
      try {
        return await this.#exchange(endpoint, { url, ca: trustOf(config), body, signal })
      } catch (error) {
        const failed = transportError(error, endpoint)
        if (failed.code !== 'Unreached') throw failed
        failure ??= failed
      }
    }
    throw failure ?? this.#forbidden(route)
  }

  async #route({ url = '', service }: ClientConfig): Promise<Route> {
    if (service !== undefined) return await this.#routeToService({ ...service, port: service.port ?? 443 })
    const { protocol, hostname, port } = new URL(url)
    if (protocol !== 'https:') throw new CallError('Failed', "'https' is the only allowed URL scheme")
    return { host: unbracketed(hostname), port: Number(port || 443) }
  }

  async #routeToService({ namespace, name, port }: ServiceReference): Promise<Route> {
    const service = this.#store.get('services', keyOf(namespace, name))?.object
    if (service === undefined) throw new CallError('Unserved', `service "${name}" not found`)
    if (at(service, 'spec.type') === 'ExternalName') return { host: String(at(service, 'spec.externalName')), port }
    if (!listAt(service, 'spec.ports').some((one) => at(one, 'port') === port))
      throw new CallError('Unserved', `no service port ${port} found for service "${name}"`)
    const endpoint = await this.#access.options.reachService?.({ namespace, name, port }, service)
    if (endpoint === undefined) throw new CallError('Unserved', noEndpoints(name))
    return { ...endpoint, isOwn: true }
  }

  async #allowedAddresses({ host, isOwn }: Route): Promise<string[]> {
    const allow = [...(this.#access.options.allow ?? []), ...(isOwn ? ANYWHERE : [])]
    if (allow.length === 0) return []
    const addresses = isIP(host) === 0 ? await this.#lookup(host) : [host]
    return addresses.filter((address) => isAllowed(address, allow))
  }

  #lookup(host: string): Promise<readonly string[]> {
    return this.#network.lookup(host).catch(() => {
      throw new CallError('Unreached', `dial tcp: lookup ${host}: no such host`)
    })
  }

  /**
   * Returns the error for an address that is not allowed. It omits the IP address that the host name resolves to,
   * because the client may have no other way to learn that address.
   */
  #forbidden({ host }: Route): CallError {
    const { advice } = this.#access.options
    return new CallError('Forbidden', `this API server is not allowed to call ${host}${advice ? `; ${advice}` : ''}`)
  }

  #exchange(endpoint: Endpoint, call: Call): Promise<Answer> {
    const { url, ca, body, signal } = call
    this.#access.closed.throwIfAborted()
    signal.throwIfAborted()
    const name = unbracketed(url.hostname)
    const headers = {
      host: url.host,
      'content-type': 'application/json',
      accept: 'application/json, */*',
      'user-agent': 'kube-apiserver-admission',
    }
    // `allowPartialTrustChain` trusts every certificate in the bundle, even one that is not a root, as Go does. envtest
    // relies on this, because it puts the serving certificate in the bundle.
    const tls = { ca, allowPartialTrustChain: true, servername: isIP(name) === 0 ? name : '', rejectUnauthorized: true }
    return new Promise((resolve, reject) => {
      const options = {
        ...endpoint,
        ...tls,
        method: 'POST',
        path: url.pathname + url.search,
        headers,
        signal,
        agent: this.#agent,
      }
      let isAnswered = false
      const sent = request(options, (response) => {
        isAnswered = true
        resolve(readAnswer(response, Math.max(ANSWER_BYTES, 4 * body.length)))
      })
      sent.on('error', (error: NodeJS.ErrnoException) => {
        // The call is retried if the webhook closed a kept-alive connection just as it was reused.
        const isStale = sent.reusedSocket && error.code === 'ECONNRESET' && !isAnswered && !this.#access.closed.aborted
        if (isStale && !signal.aborted) resolve(this.#exchange(endpoint, call))
        else reject(error)
      })
      sent.end(body)
    })
  }
}

/** Returns the webhook's URL without repeated or trailing slashes in its path, as Go's client does. envtest writes `//` into its URLs. */
function urlOf({ url = '', service }: ClientConfig): string {
  const [, origin = url, path = ''] = /^(\w+:\/\/[^/]*)(.*)$/.exec(url) ?? []
  const host = service && `https://${service.name}.${service.namespace}.svc:${service.port ?? 443}`
  const segments = (service?.path ?? path).split('/').filter((segment) => segment !== '')
  return `${host ?? origin}/${segments.join('/')}`
}

/** Returns the webhook's CA bundle as PEM, or undefined if it has none, in which case Node.js's default root certificates apply. */
export function trustOf({ caBundle }: ClientConfig): string | undefined {
  if (!caBundle) return undefined
  const pem = Buffer.from(caBundle, 'base64').toString('utf8')
  if (pem.includes('-----BEGIN CERTIFICATE-----')) return pem
  throw new CallError(
    'Failed',
    'could not get REST client: unable to load root certificates: unable to parse bytes as PEM block',
  )
}

interface Answer {
  readonly status: number
  readonly contentType: string
  readonly text: string
}

async function readAnswer(response: IncomingMessage, limit: number): Promise<Answer> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > limit) throw new CallError('Failed', `the response is longer than ${limit} bytes`)
    chunks.push(chunk)
  }
  const { statusCode: status = 0, headers } = response
  return { status, contentType: headers['content-type'] ?? '', text: Buffer.concat(chunks).toString('utf8') }
}

function parseAnswer({ status, contentType, text }: Answer): JsonObject {
  if (status < 200 || status > 206) throw statusError(status, contentType, text)
  if (text === '')
    throw new CallError('Failed', `0-length response with status code: ${status} and content type: ${contentType}`)
  const value = parseBounded(text)
  if (!isObject(value)) throw new CallError('Failed', "couldn't get version/kind; the response is not a JSON object")
  return value
}

/** Parses JSON. Returns undefined if the text is not JSON, or is nested deeper than an API object may be. */
export function parseBounded(text: string): unknown {
  try {
    const value = parseExactJson(text)
    return isDeeperThan(value, MAX_DEPTH) ? undefined : value
  } catch {
    return undefined
  }
}
