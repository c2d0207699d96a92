/** What a scheduler and a kubelet write for a pod that starts and is deleted, without the containers. */
import { randomBytes } from 'node:crypto'
import { EVENTS } from '../../src/api/builtin/core.ts'
import { PODS, type Pod } from '../../src/api/builtin/pod.ts'
import { formatTimestamp } from '../../src/api/timestamp.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { refOf } from '../../src/kube/client/request-path.ts'
import { createWriter } from '../../src/kube/controller/writer.ts'

export const NODE_NAME = 'node1'
const HOST_IP = '192.0.2.1'
const CONDITIONS = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled']

/** `index` numbers the pods. */
export type KubeletStep = (host: KubeClient, pod: Pod, index: number) => Promise<unknown>

const event =
  (reason: string, message: string): KubeletStep =>
  (host, { metadata: { namespace = '', name, uid } }) => {
    const at = formatTimestamp(Date.now())
    return host.create(EVENTS, {
      metadata: { namespace, generateName: `${name}-` },
      involvedObject: { apiVersion: 'v1', kind: PODS.kind, namespace, name, uid },
      source: { component: 'kubelet', host: NODE_NAME },
      ...{ type: 'Normal', reason, message, count: 1, firstTimestamp: at, lastTimestamp: at },
    })
  }

/** The conditions named in `unmet` are false, and the others true. */
const status =
  (phase: string, unmet: readonly string[], state: (at: string) => object): KubeletStep =>
  (host, pod, index) => {
    const at = pod.metadata.creationTimestamp ?? ''
    const { generation: observedGeneration } = pod.metadata
    const why = { reason: 'ContainersNotReady', message: 'containers with unready status: [main]' }
    const conditions = CONDITIONS.map((type) => ({
      ...{ type, observedGeneration, lastProbeTime: null, lastTransitionTime: at },
      ...(unmet.includes(type) ? { status: 'False', ...(type.endsWith('Ready') && why) } : { status: 'True' }),
    }))
    const ready = phase === 'Running'
    const containerStatuses = pod.spec.containers.map(({ name, image, volumeMounts }) => ({
      ...{ name, image, ready, started: ready, restartCount: 0, state: state(at), lastState: {}, volumeMounts },
      imageID: phase === 'Pending' ? '' : `sha256:${randomBytes(32).toString('hex')}`,
      ...(phase !== 'Pending' && { containerID: `containerd://${pod.metadata.uid}`, resources: {} }),
    }))
    const ip = `10.244.${index >> 8}.${index & 255}`
    const addresses = { hostIP: HOST_IP, hostIPs: [{ ip: HOST_IP }] }
    const own = unmet.includes('PodReadyToStartContainers') ? {} : { podIP: ip, podIPs: [{ ip }] }
    const body = {
      status: { phase, observedGeneration, conditions, containerStatuses, startTime: at, ...addresses, ...own },
    }
    return host.patch(PODS, refOf(pod), { type: 'merge', body }, { subresource: 'status', fieldManager: 'kubelet' })
  }

const NOT_READY = ['Ready', 'ContainersReady']
const NO_SANDBOX = [...NOT_READY, 'PodReadyToStartContainers']
const creating = () => ({ waiting: { reason: 'ContainerCreating' } })
const ended = (at: string) => ({ terminated: { exitCode: 0, reason: 'Completed', startedAt: at, finishedAt: at } })

export const STARTING: readonly KubeletStep[] = [
  (host, pod) => createWriter(host, 'scheduler')({ kind: 'Bind', pod, node: NODE_NAME }),
  event('Scheduled', `Successfully assigned the pod to ${NODE_NAME}`),
  status('Pending', NO_SANDBOX, creating),
  status('Pending', NOT_READY, creating),
  event('Pulled', 'Container image "registry.k8s.io/pause:3.10" already present on machine'),
  event('Created', 'Container created'),
  event('Started', 'Container started'),
  status('Running', [], (startedAt) => ({ running: { startedAt } })),
]

export const ENDING: readonly KubeletStep[] = [
  event('Killing', 'Stopping container main'),
  status('Succeeded', NOT_READY, ended),
  status('Succeeded', NO_SANDBOX, ended),
  (host, pod) => host.delete(PODS, refOf(pod), { uid: pod.metadata.uid, gracePeriodSeconds: 0 }),
]
