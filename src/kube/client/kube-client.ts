/** The real `KubeClient`: JSON over HTTPS. */
import type { DraftObject, KubeObject, ResourceType } from '../../api/resource.ts'
import { apiVersionOf } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { clientCurves } from '../../net/loopback-curves.ts'
import { ProxyError, proxyFor } from '../../net/proxy.ts'
import { systemCertificates } from '../../net/system-ca.ts'
import { systemClock } from '../clock.ts'
import type { DeleteOptions, KubeClient, ListOptions, ListResult, Patch, WatchEvent, WatchOptions } from './client.ts'
import { type Connection, KubeconfigError } from './connection.ts'
import { exchange, exchangeObject, openStream } from './exchange.ts'
import type { PluginConsole } from './exec-plugin.ts'
import { type HttpRequest, requestName } from './http-request.ts'
import { inClusterConnection, inClusterServer } from './in-cluster.ts'
import { kubeconfigConnection, readKubeconfigFile } from './kubeconfig.ts'
import {
  collectionPath,
  listQuery,
  objectPath,
  refOf,
  requireNamespace,
  watchQuery,
  withQuery,
  writeQuery,
} from './request-path.ts'
import { createTransport, type Transport } from './transport.ts'
import { readWatch } from './watch-stream.ts'

export interface KubeClientOptions {
  /** Path of a kubeconfig; its current context is used. */
  readonly kubeconfigPath?: string
  /** Kubeconfig content, YAML or JSON. Overrides `kubeconfigPath`. */
  readonly kubeconfig?: string
  /** Use the pod's service account. Overrides both kubeconfig options. */
  readonly inCluster?: boolean
  /** Another API server of the same cluster, instead of the one the kubeconfig names. */
  readonly server?: string
  /** For HTTPS_PROXY, NO_PROXY and KUBERNETES_SERVICE_HOST. Default: none, as pool members are reached directly. */
  readonly env?: Readonly<Record<string, string | undefined>>
  /** Default `kobe`. */
  readonly userAgent?: string
  /** Per attempt; for a watch, until the response headers. Default 30000. */
  readonly requestTimeoutMs?: number
  /** A larger response fails as `TooLarge`. It does not apply to watches. Default: no limit. */
  readonly maxResponseBytes?: number
  /** How often a read is sent while the server throttles it. Default 4. */
  readonly readAttempts?: number
  readonly console?: PluginConsole
}

/** A client that owns connections. */
export interface ClosableKubeClient extends KubeClient, Pick<Transport, 'arrivals'> {
  /** Closes all connections; requests in flight fail as `Unreachable`. Abort informers first. */
  close(): void
  /** Drops possibly dead connections; requests in flight fail as `Unreachable`, and the next one reconnects. */
  disconnect(): void
  /** URL of the API server. */
  readonly server: string
}

const CONTENT_TYPES: Readonly<Record<Patch['type'], string>> = {
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  // JSON is YAML, and this name is understood by every server that knows server-side apply.
  apply: 'application/apply-patch+yaml',
}

const DEFAULT_TIMEOUT_MS = 30_000
const DEFAULT_READ_ATTEMPTS = 4

/** @throws KubeconfigError when the connection cannot be made out of the options. Nothing is sent yet. */
export function createKubeClient(options: KubeClientOptions): ClosableKubeClient {
  const connection = withEnvironment(connectionOf(options), options)
  const transport = createTransport({
    connection,
    readAttempts: options.readAttempts ?? DEFAULT_READ_ATTEMPTS,
    userAgent: options.userAgent ?? 'kobe',
    requestTimeoutMs: options.requestTimeoutMs ?? DEFAULT_TIMEOUT_MS,
    maxResponseBytes: options.maxResponseBytes ?? Number.POSITIVE_INFINITY,
  })
  return {
    ...clientOver(transport),
    server: connection.server,
    close: () => transport.close(),
    disconnect: () => transport.disconnect(),
    arrivals: transport.arrivals,
  }
}

const GUEST_RESPONSE_BYTES = {
  /** An API server accepts objects of up to 3 MiB. */
  leased: 4 << 20,
  /** Only the pool's administrator has written to the member so far, and setup lists all Secrets of its charts. */
  setup: 64 << 20,
}

/** A client for a pool member. Its tenant decides what it returns, so every response is limited in size and time. */
export function createGuestClient(
  kubeconfig: string,
  requestTimeoutMs: number,
  stage: keyof typeof GUEST_RESPONSE_BYTES = 'leased',
): ClosableKubeClient {
  return createKubeClient({ kubeconfig, requestTimeoutMs, maxResponseBytes: GUEST_RESPONSE_BYTES[stage] })
}

function withEnvironment(
  connection: Connection,
  { server = connection.server, env = {}, inCluster }: KubeClientOptions,
): Connection {
  const url = new URL(server)
  const needsSystemCas =
    url.protocol === 'https:' && connection.trust.ca === undefined && connection.trust.rejectUnauthorized !== false
  const trust = {
    ...connection.trust,
    ...(needsSystemCas && { ca: systemCertificates().join('\n') }),
    ...clientCurves(url),
  }
  try {
    // A pod's proxy is for the outside, and NO_PROXY rarely lists the address of its own API.
    return omitUndefined({ ...connection, server, trust, proxy: inCluster ? undefined : proxyFor(url, env) })
  } catch (cause) {
    if (!(cause instanceof ProxyError)) throw cause
    throw new KubeconfigError(
      `${cause.message}: add ${url.hostname} to NO_PROXY; for SOCKS also set proxy-url in the kubeconfig`,
      { cause },
    )
  }
}

export function connectionOf({
  inCluster,
  kubeconfig,
  kubeconfigPath,
  console,
  env = {},
}: KubeClientOptions): Connection {
  if (inCluster) return inClusterConnection(systemClock, { server: inClusterServer(env) })
  if (kubeconfig !== undefined) return kubeconfigConnection({ text: kubeconfig }, systemClock, console)
  if (kubeconfigPath === undefined) throw new KubeconfigError('no kubeconfig was given, and inCluster is not set')
  return kubeconfigConnection(readKubeconfigFile(kubeconfigPath), systemClock, console)
}

function clientOver(transport: Transport): KubeClient {
  const json = <R>(request: HttpRequest): Promise<R> => exchangeObject<R>(transport, request)
  const write = <R>(method: string, path: string, body: unknown, rest: Partial<HttpRequest> = {}): Promise<R> =>
    json({ method, path, body: JSON.stringify(body), ...rest })
  return {
    get: async (type, ref) => json({ method: 'GET', path: objectPath(type, ref) }),
    list: (type, listOptions = {}) => list(transport, type, listOptions),
    watch: (type, watchOptions) => watch(transport, type, watchOptions),
    create: async (type, object, writeOptions) => {
      requireNamespace(type, object.metadata.namespace)
      const path = withQuery(collectionPath(type, object.metadata.namespace), writeQuery(writeOptions))
      return write('POST', path, withKind(type, object), {
        signal: writeOptions?.signal,
        onWarning: writeOptions?.onWarning,
        slim: writeOptions?.slim,
      })
    },
    replace: async (type, object, writeOptions) => {
      const path = objectPath(type, refOf(object), writeOptions?.subresource)
      const signal = writeOptions?.signal
      return write('PUT', withQuery(path, writeQuery(writeOptions)), withKind(type, object), { signal })
    },
    patch: async (type, ref, patch, writeOptions) => {
      const path = withQuery(objectPath(type, ref, writeOptions?.subresource), writeQuery(writeOptions))
      const contentType = CONTENT_TYPES[patch.type]
      return write('PATCH', path, patch.body, {
        contentType,
        signal: writeOptions?.signal,
        onWarning: writeOptions?.onWarning,
        slim: writeOptions?.slim,
      })
    },
    delete: async (type, ref, deleteOptions) =>
      write<unknown>('DELETE', objectPath(type, ref), deleteBody(deleteOptions)),
    raw: (method, path, body, options) =>
      exchange(transport, omitUndefined({ method, path, body: JSON.stringify(body), signal: options?.signal })),
  }
}

function withKind<T extends DraftObject>(type: ResourceType, object: T): T {
  return { ...object, apiVersion: apiVersionOf(type), kind: type.kind }
}

function deleteBody(options: DeleteOptions = {}): object {
  const { uid, resourceVersion, propagationPolicy, gracePeriodSeconds } = options
  const fenced = uid !== undefined || resourceVersion !== undefined
  return {
    apiVersion: 'v1',
    kind: 'DeleteOptions',
    ...(fenced ? { preconditions: { uid, resourceVersion } } : {}),
    propagationPolicy,
    gracePeriodSeconds,
  }
}

interface WireList<T> {
  items?: T[] | null
  metadata?: { resourceVersion?: string; continue?: string }
}

async function list<T extends KubeObject>(
  transport: Transport,
  type: ResourceType<T>,
  options: ListOptions,
): Promise<ListResult<T>> {
  const path = withQuery(collectionPath(type, options.namespace), listQuery(options))
  const { items, metadata } = await exchangeObject<WireList<T>>(transport, {
    method: 'GET',
    path,
    isPage: true,
    signal: options.signal,
  })
  return omitUndefined({
    // List items lack the kind that watch events have; add it so that both look the same.
    items: (items ?? []).map((item) => withKind(type, item)),
    resourceVersion: metadata?.resourceVersion ?? '',
    continue: metadata?.continue ? metadata.continue : undefined,
  })
}

async function* watch<T extends KubeObject>(
  transport: Transport,
  type: ResourceType<T>,
  options: WatchOptions,
): AsyncGenerator<WatchEvent<T>, void, undefined> {
  const { signal } = options
  if (signal?.aborted) return
  const request: HttpRequest = {
    method: 'GET',
    path: withQuery(collectionPath(type, options.namespace), watchQuery(options)),
    signal,
  }
  const response = await openStream(transport, request).catch((error: unknown) => {
    if (signal?.aborted) return undefined
    throw error
  })
  if (response === undefined) return
  options.opened?.()
  yield* readWatch<T>(response, requestName(request), signal, options.slim)
}
