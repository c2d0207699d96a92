/** The API server of the bench's managed cluster: a real one, or a stand-in for sizes that a real one cannot serve on a small machine. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Pod } from '../../../src/api/builtin/pod.ts'
import type { DraftObject, KubeObject, ResourceType } from '../../../src/api/resource.ts'
import { applyMergePatch } from '../../../src/embedded-kubernetes/control-plane/patch/merge-patch.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { keyOf, objectKey } from '../../../src/kube/object-key.ts'
import { sendJson, sendStatus } from '../../../test/support/fakes/scripted-server.ts'
import { kubeconfigText } from '../../../test/support/fixtures/kubeconfig.ts'
import { startRealPair } from '../../../test/support/harness/real-pair.ts'

export interface ApiServer {
  readonly url: string
  readonly token?: string
  readonly caPem?: string
  readonly client: KubeClient
  /** Stores the object with its status. */
  add(type: ResourceType, object: DraftObject & { spec?: object; status?: object }): Promise<KubeObject>
}

/** Returns the port. */
export async function listen(cleanup: AsyncDisposableStack, server: Server): Promise<number> {
  server.keepAliveTimeout = 90_000
  await once(server.listen(0, '127.0.0.1'), 'listening')
  cleanup.defer(() => server.close().closeAllConnections())
  return (server.address() as AddressInfo).port
}

export async function startRealServer(cleanup: AsyncDisposableStack): Promise<ApiServer> {
  const flags = ['--disable-admission-plugins=TaintNodesByCondition']
  const pair = cleanup.adopt(await startRealPair({ flags }), (it) => it.stop())
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath: pair.kubeconfigPath }), (it) => it.close())
  return {
    ...pair,
    client,
    async add(type, { status, ...object }) {
      const created = await client.create(type, object)
      if (status === undefined) return created
      return await client.patch(type, refOf(created), { type: 'merge', body: { status } }, { subresource: 'status' })
    },
  }
}

type Labels = KubeObject['metadata']['labels']

const REVIEW = { status: { allowed: true, userInfo: { username: 'bench' } } }

interface Collection {
  /** By `namespace/name`. The JSON is kept outside of the heap. */
  readonly rows: Map<
    string,
    { readonly json: Buffer; readonly node: string | undefined; readonly labels: Labels | undefined }
  >
  readonly events: { readonly version: number; readonly line: string }[]
  readonly watchers: Set<ServerResponse>
}

const PATH = /^\/(?:api\/v1|apis\/[^/]+\/[^/]+)(?:\/namespaces\/([^/]+)(?=\/))?\/([^/]+)(?:\/([^/]+))?(?:\/(\w+))?$/

/** It validates nothing, enforces no budget, allows everything, and knows only the selectors that Kobe sends for nodes and pods. */
class StandIn {
  readonly #collections = new Map<string, Collection>()
  /** The rest of each unfinished list, by its page token. */
  readonly #lists = new Map<string, { readonly version: number; readonly rest: Buffer[] }>()
  #version = 1
  #hasListed = false

  #of(plural: string): Collection {
    const collection = this.#collections.get(plural) ?? { rows: new Map(), events: [], watchers: new Set() }
    this.#collections.set(plural, collection)
    return collection
  }

  write(plural: string, type: 'ADDED' | 'MODIFIED' | 'DELETED', draft: DraftObject): KubeObject {
    const { rows, events, watchers } = this.#of(plural)
    const version = ++this.#version
    const generated = {
      name: randomUUID(),
      uid: randomUUID(),
      generation: 1,
      creationTimestamp: '2020-01-01T00:00:00Z',
    }
    const object = { ...draft, metadata: { ...generated, ...draft.metadata, resourceVersion: String(version) } }
    const json = JSON.stringify(object)
    if (type === 'DELETED') rows.delete(objectKey(object))
    else
      rows.set(objectKey(object), {
        json: Buffer.from(json),
        node: (object as Pod).spec?.nodeName,
        labels: object.metadata.labels,
      })
    const line = `{"type":"${type}","object":${json}}\n`
    if (this.#hasListed) events.push({ version, line })
    for (const watcher of watchers) watcher.write(line)
    return object
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://localhost')
    const [, namespace, plural, name] = PATH.exec(pathname) ?? []
    const body = JSON.parse((await text(request)) || '{}')
    if (plural === undefined) return sendJson(response, 200, {})
    if (query.has('watch')) return this.#watch(this.#of(plural), query, response)
    if (name === undefined)
      return request.method === 'GET'
        ? this.#list(this.#of(plural), query, response)
        : sendJson(response, 201, this.#create(plural, body, query))
    const row = this.#of(plural).rows.get(keyOf(namespace, name))
    if (row === undefined) return sendStatus(response, 404, 'NotFound')
    const object = JSON.parse(String(row.json))
    if ((body.metadata?.resourceVersion ?? object.metadata.resourceVersion) !== object.metadata.resourceVersion)
      return sendStatus(response, 409, 'Conflict')
    const isRead = request.method === 'GET' || query.has('dryRun') || body.deleteOptions?.dryRun
    sendJson(response, 200, isRead ? object : this.#change(plural, request.method, object, body))
  }

  #create(plural: string, body: DraftObject, query: URLSearchParams): object {
    if (plural.endsWith('reviews')) return REVIEW
    return plural === 'events' || query.has('dryRun') ? body : this.write(plural, 'ADDED', body)
  }

  /** An eviction, or a deletion with a grace period, only marks the pod. */
  #change(
    plural: string,
    method: string | undefined,
    object: KubeObject,
    body: { gracePeriodSeconds?: number },
  ): KubeObject {
    if (method === 'PUT') return this.write(plural, 'MODIFIED', { ...object, ...body })
    if (body.gracePeriodSeconds === 0 || (method === 'DELETE' && plural !== 'pods'))
      return this.write(plural, 'DELETED', object)
    const patch = method === 'PATCH' ? body : { metadata: { deletionTimestamp: new Date().toISOString() } }
    return this.write(plural, 'MODIFIED', applyMergePatch(object, patch) as KubeObject)
  }

  #list({ rows }: Collection, query: URLSearchParams, response: ServerResponse): void {
    this.#hasListed = true
    const node = /spec\.nodeName=(.*)/.exec(query.get('fieldSelector') ?? '')?.[1]
    const name = /metadata\.name=(.*)/.exec(query.get('fieldSelector') ?? '')?.[1]
    const label = query.get('labelSelector')?.split(',')[0]?.split(/[= ]/)
    const hasLabel = (labels: Labels = {}): boolean => label === undefined || (label[0] ?? '') in labels
    const chosen = name === undefined ? rows.values() : [rows.get(keyOf(undefined, name)) ?? []].flat()
    const { version, rest } = this.#lists.get(query.get('continue') ?? '') ?? {
      version: this.#version,
      rest: [...chosen]
        .filter((row) => (node === undefined || row.node === node) && hasLabel(row.labels))
        .map(({ json }) => json),
    }
    const items = rest.slice(0, Number(query.get('limit') ?? rest.length))
    const next = items.length < rest.length ? randomUUID() : undefined
    if (next !== undefined) this.#lists.set(next, { version, rest: rest.slice(items.length) })
    const metadata = JSON.stringify({ resourceVersion: String(version), continue: next })
    const parts = items.flatMap((item) => [Buffer.from(','), item]).slice(1)
    response.writeHead(200, { 'content-type': 'application/json' })
    response.end(Buffer.concat([Buffer.from(`{"metadata":${metadata},"items":[`), ...parts, Buffer.from(']}')]))
  }

  #watch({ events, watchers }: Collection, query: URLSearchParams, response: ServerResponse): void {
    response.writeHead(200, { 'content-type': 'application/json' }).flushHeaders()
    for (const { version, line } of events) if (version > Number(query.get('resourceVersion'))) response.write(line)
    watchers.add(response.on('close', () => watchers.delete(response)))
  }
}

export async function startStandIn(cleanup: AsyncDisposableStack): Promise<ApiServer> {
  const standIn = new StandIn()
  const server = createServer((request, response) => {
    standIn.handle(request, response).catch((error: Error) => response.destroy(error))
  })
  const url = `http://127.0.0.1:${await listen(cleanup, server)}`
  const client = cleanup.adopt(createKubeClient({ kubeconfig: kubeconfigText(url) }), (it) => it.close())
  return { url, client, add: async ({ plural }, object) => standIn.write(plural, 'ADDED', object) }
}
