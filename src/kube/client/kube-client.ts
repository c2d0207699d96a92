/** Implements `KubeClient` by sending JSON over HTTPS to an API server. */

import type { DraftObject, KubeObject, ResourceType } from '../../api/resource.ts'
import { apiVersionOf } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { clientCurves } from '../../net/loopback-curves.ts'
import { ProxyError, proxyFor } from '../../net/proxy.ts'
import { PROXY_SCHEMES } from '../../net/proxy-agent.ts'
import { systemCertificates } from '../../net/system-ca.ts'
import { systemClock } from '../clock.ts'
import type { ServerClock } from '../server-clock.ts'
import type { DeleteOptions, KubeClient, ListOptions, ListResult, Patch, WatchEvent, WatchOptions } from './client.ts'
import { type Connection, KubeconfigError } from './connection.ts'
import { exchange, exchangeObject, openStream } from './exchange.ts'
import type { PluginConsole } from './exec-plugin.ts'
import { type HttpRequest, requestName } from './http-request.ts'
import { inClusterConnection, inClusterServer } from './in-cluster.ts'
import { kubeconfigConnection, readKubeconfigFile } from './kubeconfig.ts'
import type { KubeconfigOrigin } from './kubeconfig-fields.ts'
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
import type { Patience } from './transport.ts'
import { createTransport, type Transport } from './transport.ts'
import { readWatch } from './watch-stream.ts'

export interface KubeClientOptions {
  /** The path of a kubeconfig file, whose current context is used. */
  readonly kubeconfigPath?: string
  /** The content of a kubeconfig, as YAML or JSON. It takes precedence over `kubeconfigPath`. */
  readonly kubeconfig?: string
  /** Where the kubeconfig comes from. Without it, the client neither notices a new login nor renews an ID token. */
  readonly origin?: KubeconfigOrigin | undefined
  /** If true, the client uses the pod's service account, and ignores both kubeconfig options. */
  readonly inCluster?: boolean
  /** The URL of another API server of the same cluster, to use instead of the one in the kubeconfig. */
  readonly server?: string
  /**
   * The environment from which HTTPS_PROXY, NO_PROXY and KUBERNETES_SERVICE_HOST are read. It is empty by default, so
   * that pool members are reached without a proxy.
   */
  readonly env?: Readonly<Record<string, string | undefined>>
  /** The `User-Agent` header. The default is `kobe`. */
  readonly userAgent?: string
  /** The timeout of each attempt at a request. For a watch, it covers only the wait for the response headers. The default is 30 seconds. */
  readonly requestTimeoutMs?: number
  /** The size above which a response fails with `TooLarge`. It does not apply to the events of a watch. By default, there is no limit. */
  readonly maxResponseBytes?: number
  /** The default suits a controller, which tries again by itself: four attempts, at most ten seconds apart. */
  readonly patience?: Patience
  readonly console?: PluginConsole
  /** A clock that the client sets by the server's responses. */
  readonly serverClock?: ServerClock
}

/** A `KubeClient` whose owner must close its connections. */
export interface ClosableKubeClient extends KubeClient, Pick<Transport, 'arrivals'> {
  /** Closes all connections for good. Requests in flight fail with `Unreachable`. Stop the informers that use the client first. */
  close(): void
  /**
   * Closes all connections, for example because they may be dead. Requests in flight fail with `Unreachable`, and the
   * next request reconnects.
   */
  disconnect(): void
  /** URL of the API server. */
  readonly server: string
}

const CONTENT_TYPES: Readonly<Record<Patch['type'], string>> = {
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  // The body is JSON, which is also valid YAML. Every server that supports server-side apply understands this content type.
  apply: 'application/apply-patch+yaml',
}

const DEFAULT_TIMEOUT_MS = 30_000
const DEFAULT_PATIENCE: Patience = { attempts: 4, maxRetryAfterSeconds: 10 }

/** The patience of a command, which has nobody to try again for it. kubectl also retries ten times. */
export const KUBECTL_PATIENCE: Patience = { attempts: 11, maxRetryAfterSeconds: 120, repeatsCutReads: true }

/**
 * Creates a client without sending any request yet.
 * @throws KubeconfigError if the options do not describe a usable connection.
 */
export function createKubeClient(options: KubeClientOptions): ClosableKubeClient {
  const connection = withEnvironment(connectionOf(options), options)
  const transport = createTransport({
    connection,
    patience: options.patience ?? DEFAULT_PATIENCE,
    userAgent: options.userAgent ?? 'kobe',
    requestTimeoutMs: options.requestTimeoutMs ?? DEFAULT_TIMEOUT_MS,
    maxResponseBytes: options.maxResponseBytes ?? Number.POSITIVE_INFINITY,
    serverClock: options.serverClock,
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
  /** The response limit for a leased member. It leaves room for the largest object that an API server accepts, which is 3 MiB. */
  leased: 4 << 20,
  /**
   * The response limit while a member is being set up. It is higher because setup lists all Secrets of the member's
   * charts. That is safe, because no lease holder has written to the member yet.
   */
  setup: 64 << 20,
}

/**
 * Creates a client for a pool member. Responses other than watch streams are limited in size and time, because the
 * lease holder controls what the member returns.
 */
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
    // An in-cluster connection never uses a proxy. A pod's proxy is meant for outside hosts, and NO_PROXY rarely lists
    // the address of the pod's own API server.
    return omitUndefined({
      ...connection,
      server,
      trust,
      proxy: inCluster ? undefined : (connection.proxy ?? proxyFor(url, env, PROXY_SCHEMES)),
    })
  } catch (cause) {
    if (!(cause instanceof ProxyError)) throw cause
    throw new KubeconfigError(`${cause.message}: correct it, or add ${url.hostname} to NO_PROXY`, { cause })
  }
}

export function connectionOf({
  inCluster,
  kubeconfig,
  kubeconfigPath,
  origin,
  console,
  env = {},
}: KubeClientOptions): Connection {
  if (inCluster) return inClusterConnection(systemClock, { server: inClusterServer(env) })
  if (kubeconfig !== undefined) return kubeconfigConnection({ text: kubeconfig, origin }, systemClock, console)
  if (kubeconfigPath === undefined) throw new KubeconfigError('no kubeconfig was given, and inCluster is not set')
  return kubeconfigConnection({ ...readKubeconfigFile(kubeconfigPath), origin }, systemClock, console)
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
    slim: options.slim && !type.group.includes('.'),
    signal: options.signal,
  })
  return omitUndefined({
    // The items in a list of a built-in kind lack `apiVersion` and `kind`. They are added here, so that listed objects
    // look the same as those from a watch.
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
