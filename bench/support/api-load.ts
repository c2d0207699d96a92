/** The same requests for any API server, one verb at a time, with the CPU time that its processes spend on them. */
import { Pool } from 'undici'
import { deployment } from '../../test/conformance/scenarios/objects.ts'
import { type Endpoint, Transport } from '../../test/conformance/transport.ts'
import { cpuTime } from './member-start.ts'

export const VERBS = ['create', 'update', 'patch', 'get', 'list', 'watch'] as const
export type Verb = (typeof VERBS)[number]

export const LOAD = { kind: 'Deployment', connections: 8, pageSize: 100, watchers: 20 }
const EVENTS_WITHIN_MS = 120_000

export interface Subject extends Endpoint {
  readonly pids: readonly number[]
}

export interface Cost {
  /** For `watch`, a request is one write and its delivery to all watchers. */
  readonly cpuMsPerRequest: number
  readonly perSecond: number
}

/** Works in a new namespace. @throws when a request fails or an event is missing */
export async function measureVerbs(subject: Subject, namespace: string, count: number): Promise<Record<Verb, Cost>> {
  const pool = new Pool(subject.url, { connections: LOAD.connections, connect: { ca: subject.ca }, allowH2: false })
  const send = async (method: string, path: string, object?: object): Promise<string> => {
    const headers = {
      authorization: `Bearer ${subject.token}`,
      'content-type': `application/${method === 'PATCH' ? 'merge-patch+json' : 'json'}`,
    }
    const { statusCode, body } = await pool.request({ method, path, headers, body: JSON.stringify(object) })
    const text = await body.text()
    if (statusCode >= 300) throw new Error(`${method} ${path}: ${statusCode} ${text.slice(0, 300)}`)
    return text
  }
  const path = `/apis/apps/v1/namespaces/${namespace}/deployments`
  const scaleTo = (replicas: number) => (name: string) => send('PATCH', `${path}/${name}`, { spec: { replicas } })
  const few = Math.ceil(count / 5)
  const watching = new Transport(subject)
  try {
    await send('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
    const create = await measure(subject, count, (name) => send('POST', path, deployment(name)))
    const update = await measure(subject, count, (name) =>
      send('PUT', `${path}/${name}`, deployment(name, { replicas: 3 })),
    )
    const patch = await measure(subject, count, scaleTo(4))
    const get = await measure(subject, count, (name) => send('GET', `${path}/${name}`))
    const list = await measure(subject, few, () => send('GET', `${path}?limit=${LOAD.pageSize}`))
    const { resourceVersion } = JSON.parse(await send('GET', `${path}?limit=1`)).metadata
    const delivered = await openWatches(watching, `${path}?watch=true&resourceVersion=${resourceVersion}`, few)
    return { create, update, patch, get, list, watch: await measure(subject, few, scaleTo(5), delivered) }
  } finally {
    watching.close()
    await pool.destroy()
  }
}

async function openWatches(transport: Transport, path: string, events: number): Promise<() => Promise<void>> {
  const watches = await Promise.all(
    Array.from({ length: LOAD.watchers }, () => transport.watch({ method: 'GET', path })),
  )
  return async () => {
    await Promise.all(watches.map((watch) => watch.wait(events, EVENTS_WITHIN_MS)))
    if (watches.some(({ lines }) => lines.length !== events))
      throw new Error(`a watch did not get its ${events} events`)
  }
}

async function measure(
  { pids }: Subject,
  count: number,
  request: (name: string) => Promise<unknown>,
  settled?: () => Promise<void>,
): Promise<Cost> {
  const cpu = async () => (await Promise.all(pids.map(cpuTime))).reduce((sum, ms) => sum + ms)
  const [cpuBefore, began] = [await cpu(), performance.now()]
  await Promise.all(Array.from({ length: count }, (_, index) => request(`app-${index}`)))
  await settled?.()
  const perSecond = (1000 * count) / (performance.now() - began)
  return { cpuMsPerRequest: ((await cpu()) - cpuBefore) / count, perSecond }
}
