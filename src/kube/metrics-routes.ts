/** Serves the HTTP routes of the `metrics.k8s.io` API, with measurements from any `MetricsSource`. */

import type { IncomingMessage } from 'node:http'
import { METRICS_GROUP, METRICS_VERSION } from '../api/aggregated-api.ts'
import { errorMessage } from '../base/error-message.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import type { ListOptions } from './client/client.ts'
import { isKubeError } from './errors.ts'

export type Answer = readonly [code: number, body: object]

interface Route {
  readonly plural: keyof typeof KINDS
  readonly namespace: string | undefined
  readonly name: string | undefined
}

const apiVersion = `${METRICS_GROUP}/${METRICS_VERSION}`
export const METRICS_ROOT = `/apis/${apiVersion}`
const ROUTE = /^(?:\/namespaces\/([a-z0-9-]+))?\/(pods|nodes)(?:\/([a-z0-9.-]+))?$/
const KINDS = { pods: 'PodMetrics', nodes: 'NodeMetrics' }
const DISCOVERY = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: apiVersion,
  resources: Object.entries(KINDS).map(([name, kind]) => {
    return { name, singularName: '', namespaced: name === 'pods', kind, verbs: ['get', 'list'] }
  }),
}

export const failure = (code: number, reason: string, message: string): Answer => [
  code,
  { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code, reason, message },
]

/** The functions that return the metrics of the selected pods or nodes. An item is undefined if its object has not been measured. */
export type MetricsSource = Readonly<
  Record<Route['plural'], (selection: ListOptions) => Promise<(object | undefined)[]>>
>

export async function answerMetrics(source: MetricsSource, { method, url = '' }: IncomingMessage): Promise<Answer> {
  const [path = '', ...query] = url.split('?')
  const parameters = new URLSearchParams(query.join('?'))
  if (method !== 'GET' || /^(1|true)$/.test(parameters.get('watch') ?? ''))
    return failure(405, 'MethodNotAllowed', 'metrics can only be read and listed')
  if (path === METRICS_ROOT) return [200, DISCOVERY]
  const route = routeOf(path)
  if (route === undefined) return failure(404, 'NotFound', 'the server could not find the requested resource')
  return await read(source, route, parameters).catch(explain)
}

function routeOf(path: string): Route | undefined {
  const [, namespace, plural, name] =
    (path.startsWith(METRICS_ROOT) && ROUTE.exec(path.slice(METRICS_ROOT.length))) || []
  if (plural === 'nodes' && namespace === undefined) return { plural, namespace, name }
  if (plural === 'pods' && (namespace !== undefined || name === undefined)) return { plural, namespace, name }
  return undefined
}

async function read(
  source: MetricsSource,
  { plural, namespace, name }: Route,
  parameters: URLSearchParams,
): Promise<Answer> {
  const labelSelector = parameters.get('labelSelector') ?? undefined
  const fieldSelector = name === undefined ? (parameters.get('fieldSelector') ?? undefined) : `metadata.name=${name}`
  const selection = omitUndefined<ListOptions>({ namespace, labelSelector, fieldSelector })
  const items = (await source[plural](selection)).filter((item) => item !== undefined)
  const kind = KINDS[plural]
  if (name === undefined) return [200, { kind: `${kind}List`, apiVersion, metadata: {}, items }]
  if (items.length > 0) return [200, { kind, apiVersion, ...items[0] }]
  return failure(404, 'NotFound', `${plural}.${METRICS_GROUP} "${name}" not found`)
}

const explain = (error: unknown): Answer =>
  isKubeError(error, 'BadRequest')
    ? failure(400, 'BadRequest', error.message)
    : failure(503, 'ServiceUnavailable', errorMessage(error))
