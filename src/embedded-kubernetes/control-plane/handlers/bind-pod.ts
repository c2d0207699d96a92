/** Handles `POST pods/NAME/binding` and `POST bindings`, which assign a pod to a node. */

import { at } from '../builtin/fields.ts'
import { ApiError, badRequest, conflict, MODIFIED, noSuchPath } from '../errors.ts'
import { wrongUid } from '../registry/check-identity.ts'
import { formatTime } from '../registry/core.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { notSupportedError } from '../schema/field-error.ts'
import { isObject } from '../schema/json.ts'
import type { Entry } from '../store/entry.ts'
import { type Answer, type ApiRequest, currentEntry, isDryRun, jsonAnswer } from './api-request.ts'
import { readObject } from './read-body.ts'

export const handleBinding = async (request: ApiRequest): Promise<Answer> =>
  bind(request, await readObject(request.http))

/** Binds the pod that the Binding is named after. The Binding itself is not stored. */
export async function createBinding(request: ApiRequest): Promise<Answer> {
  const binding = await readObject(request.http)
  const name = at(binding, 'metadata.name')
  if (typeof name !== 'string' || name === '') throw badRequest('Name parameter required.')
  const namespace = at(binding, 'metadata.namespace')
  if (namespace && namespace !== request.namespace)
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request')
  const definition = request.core.registry.find('', 'v1', 'pods')
  if (definition === undefined) throw noSuchPath()
  return bind({ ...request, definition, name }, binding)
}

function bind(request: ApiRequest, binding: unknown): Answer {
  const { core, definition, query, name = '' } = request
  const node = targetNode(binding, name)
  const current = currentEntry(request)
  const pod = current.copy()
  requireSamePod(definition, current, binding)
  const spec = isObject(pod['spec']) ? pod['spec'] : {}
  requireUnbound(definition, pod, spec['nodeName'])
  pod['spec'] = { ...spec, nodeName: node }
  // The Binding's annotations are copied to the pod. Device schedulers use them to pass their choice to the node's device plugin.
  const annotations = annotationsOf(binding)
  if (annotations.length > 0)
    pod.metadata.annotations = { ...pod.metadata.annotations, ...Object.fromEntries(annotations) }
  pod['status'] = withScheduled(pod['status'], formatTime(core.now()))
  if (!isDryRun(query, 'CreateOptions')) core.store.put(storageName(definition), current.key, pod, current)
  return jsonAnswer(201, { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 })
}

/**
 * Returns the name of the node that a Binding targets.
 * @throws ApiError 400 if the Binding names another pod, and 500, as in kube-apiserver, if the target is missing or not
 * a Node.
 */
function targetNode(body: unknown, podName: string): string {
  const { metadata, target } = isObject(body) ? body : {}
  if (!isObject(metadata) || metadata['name'] !== podName) {
    throw badRequest('name in URL does not match name in Binding object')
  }
  const { kind, name: node } = isObject(target) ? target : {}
  if (kind && kind !== 'Node')
    throw new ApiError(500, '', `target.kind: ${notSupportedError('', kind, ['Node', '<empty>']).message}`)
  if (typeof node !== 'string' || node === '') throw new ApiError(500, '', 'target.name: Required value')
  return node
}

/** @throws ApiError 400 if the value of an annotation is not a string. */
function annotationsOf(binding: unknown): [string, string][] {
  const annotations = at(binding, 'metadata.annotations')
  return Object.entries(isObject(annotations) ? annotations : {}).map(([key, value]) => {
    if (typeof value !== 'string') throw badRequest(`the annotation ${key} of the Binding is not a string`)
    return [key, value]
  })
}

/**
 * Checks the Binding's UID and resourceVersion against the pod, which may have been replaced or changed since the
 * scheduler placed it.
 * @throws ApiError 409 if they differ.
 */
function requireSamePod(definition: ResourceDefinition, current: Entry, binding: unknown): void {
  const { metadata } = current.object
  const uid = at(binding, 'metadata.uid')
  const resourceVersion = at(binding, 'metadata.resourceVersion')
  if (uid && uid !== metadata.uid) throw wrongUid(definition, String(uid), metadata)
  if (resourceVersion && resourceVersion !== metadata.resourceVersion)
    throw conflict(definition, metadata.name, MODIFIED)
}

/** @throws ApiError 409 if the pod is being deleted or already has a node. */
function requireUnbound(definition: ResourceDefinition, { metadata }: StoredObject, node: unknown): void {
  const { name, deletionTimestamp } = metadata
  const binding = { group: definition.group, plural: `${definition.plural}/binding` }
  if (deletionTimestamp !== undefined) {
    throw conflict(binding, name, `pod ${name} is being deleted, cannot be assigned to a host`)
  }
  if (typeof node === 'string' && node !== '') {
    throw conflict(binding, name, `pod ${name} is already assigned to node "${node}"`)
  }
}

function withScheduled(status: unknown, time: string): Record<string, unknown> {
  const old = isObject(status) ? status : {}
  const conditions = Array.isArray(old['conditions']) ? old['conditions'] : []
  const others = conditions.filter((condition: unknown) => !isObject(condition) || condition['type'] !== 'PodScheduled')
  const scheduled = { type: 'PodScheduled', status: 'True', lastProbeTime: null, lastTransitionTime: time }
  return { ...old, conditions: [...others, scheduled] }
}
