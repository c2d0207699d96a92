/**
 * Handles the pod requests that need a kubelet: logs, exec, attach and port forwarding. If there is no kubelet, they
 * fail as they do in Kubernetes when the node is missing or unreachable.
 */
import { badRequest, internalError, notFound } from '../errors.ts'
import { isObject } from '../schema/json.ts'
import type { Answer, ApiRequest } from './api-request.ts'
import { currentEntry, isTrue } from './api-request.ts'

/**
 * @throws ApiError 404 if the pod or its node does not exist, and 500 if the node has no kubelet. Requests other than
 * for logs fail with 400 if the pod is unscheduled or simulated.
 */
export async function askKubelet(request: ApiRequest): Promise<Answer | undefined> {
  const { core, definition, name = '', subresource = '' } = request
  const pod = currentEntry(request).object
  const { spec } = pod
  const node = isObject(spec) ? spec['nodeName'] : undefined
  if (typeof node !== 'string' || node === '') return withoutNode(name, subresource)
  const entry = core.store.get('nodes', node)
  // As in kube-apiserver, the error has the node's name but the requested resource, `pods`.
  if (entry === undefined) throw notFound(definition, node)
  if (core.containers !== undefined)
    return await (await import('../containers/kubelet.ts')).relayToKubelet(request, pod, core.containers.kubelet)
  if (hasSimulatedRuntime(entry.object['status'])) return simulated(request, node, pod.metadata.creationTimestamp)
  throw internalError(
    `no kubelet answers on node ${node}, so there is nothing to ask for the ${subresource} of pod ${name}`,
  )
}

function hasSimulatedRuntime(status: unknown): boolean {
  const info = isObject(status) ? status['nodeInfo'] : undefined
  return isObject(info) && String(info['containerRuntimeVersion']).startsWith('simulated://')
}

/**
 * Answers for a pod on a simulated node. A log request succeeds with one line of explanation, so that log collectors
 * continue.
 * @throws ApiError 400 for exec, attach and port forwarding, because no container runs.
 */
function simulated({ name, subresource, query }: ApiRequest, node: string, createdAt = ''): Answer {
  const fact = `pod ${name} is simulated: no container runs on node ${node}`
  const stamp = isTrue(query.get('timestamps')) ? createdAt.replace('Z', '.000000000Z ') : ''
  if (subresource === 'log')
    return { status: 200, contentType: 'text/plain', body: `${stamp}${fact}, so there are no logs\n` }
  throw badRequest(`${fact}, so ${subresource} is not possible; use a cluster with real nodes`)
}

/**
 * Answers for a pod that is not scheduled. A log request gets an empty response, because the pod never ran.
 * @throws ApiError 400 for exec, attach and port forwarding.
 */
function withoutNode(name: string, subresource: string): Answer {
  if (subresource === 'log') return { status: 204, contentType: '', body: '' }
  throw badRequest(`pod ${name} does not have a host assigned`)
}
