/** Runs admission for requests whose body is not the stored object, such as an Eviction, a review or the options of `kubectl exec`. */
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Change, GroupVersionKind } from '../admission/plugin.ts'
import { apiVersionOf, type StoredObject } from '../registry/resource-definition.ts'
import { asObject, isObject, type JsonObject } from '../schema/json.ts'
import { inTurns } from '../turns.ts'
import { type ApiRequest, type Handler, isTrue } from './api-request.ts'
import { callerOf } from './caller.ts'
import { readObject, replaceObject } from './read-body.ts'

/**
 * Wraps a handler so that the request body passes admission first, and the handler reads the mutated body. `kind` is
 * the kind of the body, if it is not that of the resource.
 */
export function admitBody(handler: Handler, kind?: GroupVersionKind): Handler {
  return async (request) => {
    const change = changeOf(request, 'CREATE')
    const body = request.admission.concerns(change) ? await readObject(request.http) : undefined
    if (isObject(body)) {
      const { group, version, kind: name } = kind ?? request.definition
      const metadata = { ...asObject(body['metadata']), ...(change.namespace && { namespace: change.namespace }) }
      const object = { kind: name, apiVersion: apiVersionOf(group, version), ...body, metadata }
      const admitted = await admit(request, change, { group, version, kind: name }, object)
      if (admitted !== object) replaceObject(request.http, admitted)
    }
    return await handler(request)
  }
}

const CONNECT_KINDS: Readonly<Record<string, string>> = {
  exec: 'ExecOptions',
  attach: 'AttachOptions',
  portforward: 'PortForwardOptions',
  proxy: 'ProxyOptions',
}

export function isConnect(subresource: string): boolean {
  return Object.hasOwn(CONNECT_KINDS, subresource)
}

/**
 * Wraps the handler of an exec, attach, port-forward or proxy request so that its options pass admission first. Except
 * for a proxy, the handler finds the mutated options in the query.
 */
export function admitConnect(handler: Handler): Handler {
  return async (request) => {
    const { definition, subresource = '' } = request
    const kind = `${definition.kind}${CONNECT_KINDS[subresource]}`
    const options = connectOptions(request)
    const object = { kind, apiVersion: 'v1', ...options }
    const admitted = await admit(request, changeOf(request, 'CONNECT'), { group: '', version: 'v1', kind }, object)
    if (admitted === object || subresource === 'proxy') return await handler(request)
    const { kind: _kind, apiVersion: _apiVersion, ...fields } = admitted
    const pairs = Object.entries(fields).flatMap(([name, value]) =>
      [value].flat().map((item): [string, string] => [name, String(item)]),
    )
    return await handler({ ...request, query: new URLSearchParams(pairs) })
  }
}

function connectOptions({ query, subresource, http }: ApiRequest): JsonObject {
  if (subresource === 'proxy')
    return { path: /^(?:\/[^/?]+){4,6}?\/proxy([^?]*)/.exec(http.url ?? '')?.[1] || undefined }
  if (subresource === 'portforward') {
    const ports = query.getAll('ports').flatMap((text) => text.split(',').map(Number))
    return ports.length === 0 ? {} : { ports }
  }
  const flags = ['stdin', 'stdout', 'stderr', 'tty'].filter((name) => isTrue(query.get(name)))
  const command = query.has('command') ? query.getAll('command') : null
  return omitUndefined({
    ...Object.fromEntries(flags.map((name) => [name, true])),
    container: query.get('container') || undefined,
    command: subresource === 'exec' ? command : undefined,
  })
}

function changeOf(request: ApiRequest, operation: Change['operation']): Change {
  const { definition, subresource = '', namespace = '', name = '' } = request
  return { operation, definition, subresource, namespace, name, object: undefined, oldObject: undefined }
}

async function admit(
  request: ApiRequest,
  change: Change,
  kind: GroupVersionKind,
  body: JsonObject,
): Promise<JsonObject> {
  const steps = request.admission.admit({ ...callerOf(request), kind }, { ...change, object: body as StoredObject })
  return (await inTurns(steps)) ?? body
}
