/** What a kubelet or a user does to a pod. `status.reason` keeps the name of the last event, for the pod's description. */
import { PODS, type Pod } from '../../../src/api/builtin/pod.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { pinnedNode } from '../../../src/embedded-kubernetes/workload-controllers/daemon-set/daemon-pod.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { objectPath, refOf } from '../../../src/kube/client/request-path.ts'
import { ignoreNotFound } from '../../../src/kube/get-if-present.ts'
import type { PodEvent } from './scenario.ts'

/** No backoff and no `minReadySeconds` lasts from then until now. */
const LONG_AGO = '2020-01-01T00:00:00Z'
const CONTAINER = { image: 'v1', imageID: '', ready: false, restartCount: 0 }

const running = (status: string, lastTransitionTime = LONG_AGO) => ({
  phase: 'Running',
  conditions: [{ type: 'Ready', status, lastTransitionTime }],
})

const ended = (exitCode: number, ...conditions: object[]) => ({
  phase: exitCode === 0 ? 'Succeeded' : 'Failed',
  conditions,
  // Upstream's endpoint controllers overlook the end of a pod that was not Ready and keeps its address.
  podIP: null,
  podIPs: null,
  containerStatuses: [{ ...CONTAINER, name: 'main', state: { terminated: { exitCode, finishedAt: LONG_AGO } } }],
})

const STATUSES = {
  ready: () => running('True'),
  'just-ready': () => running('True', formatTimestamp(Date.now())),
  unready: () => running('False'),
  'init-restarts': () => ({ initContainerStatuses: [{ ...CONTAINER, name: 'init', restartCount: 9 }] }),
  'exit-0': () => ended(0),
  'exit-1': () => ended(1),
  'exit-42': () => ended(42),
  disrupted: () => ended(137, { type: 'DisruptionTarget', status: 'True' }),
}

export async function happen(client: KubeClient, pod: Pod, event: PodEvent): Promise<unknown> {
  const ref = refOf(pod)
  if (event === 'delete') return await client.delete(PODS, ref)
  if (event === 'orphan' || event === 'relabel') {
    const metadata = event === 'orphan' ? { ownerReferences: null } : { labels: null }
    return await client.patch(PODS, ref, { type: 'merge', body: { metadata } })
  }
  if (!pod.spec.nodeName) {
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: ref, target: { name: pinnedNode(pod) } }
    await client.raw('POST', objectPath(PODS, ref, 'binding'), binding)
  }
  const ip = `10.1.0.${ref.name.charCodeAt(0)}`
  const status = { reason: event, podIP: ip, podIPs: [{ ip }], ...STATUSES[event]() }
  return await client.patch(PODS, ref, { type: 'merge', body: { status } }, { subresource: 'status' })
}

export const remove = (client: KubeClient, pod: Pod): Promise<unknown> =>
  ignoreNotFound(client.delete(PODS, refOf(pod), { uid: pod.metadata.uid, gracePeriodSeconds: 0 }))
