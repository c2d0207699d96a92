/**
 * A cluster's world without machines: the controllers, the scheduler and the kubelets that a Kubernetes API server needs
 * so that workloads run. Pods are only objects that change as if something ran: there are no containers and no logs.
 * Knows nothing but a client, so it also runs, as scheduler and kubelet alone, beside real controllers.
 */

import { randomUUID } from 'node:crypto'
import { NODES } from '../api/builtin/node.ts'
import type { KubeObject } from '../api/resource.ts'
import type { Informer } from '../kube/cache/informer.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { type Clock, systemClock } from '../kube/clock.ts'
import { isKubeError } from '../kube/errors.ts'
import { createEventRecorder, type EventRecorder } from '../kube/events/event-recorder.ts'
import { type Log, silentLog } from '../kube/log.ts'
import { awaitNodes } from './await-nodes.ts'
import { createCronJobController } from './cron-job/controller.ts'
import { createDaemonSetController } from './daemon-set/controller.ts'
import { createDeploymentController } from './deployment/controller.ts'
import { createDisruptionBudgetController } from './disruption-budget/controller.ts'
import { createEndpointMirrorController } from './endpoint-mirror/controller.ts'
import { createEndpointSliceController } from './endpoint-slice/controller.ts'
import { createEndpointsController } from './endpoints/controller.ts'
import { createCaches } from './engine/caches.ts'
import type { Random } from './engine/deps.ts'
import type { WorldController } from './engine/planned-controller.ts'
import { resolveTimings, type Timings } from './engine/timings.ts'
import { createJobController, createJobPodReleaser } from './job/controller.ts'
import { createKubelet, createMachineController, type KubeletDeps } from './kubelet/controllers.ts'
import { createLoadBalancerController } from './load-balancer/controller.ts'
import { createNodeLifecycleController, createPodCollector } from './node-lifecycle/controller.ts'
import { type NodeSpec, nodeSpecs, renderNode } from './node-spec.ts'
import { createReplicaSetController, createReplicationManager } from './replica-set/controller.ts'
import { createScheduler } from './scheduler/controller.ts'
import { createStatefulSetController } from './stateful-set/controller.ts'
import {
  createClaimController,
  createClaimProtection,
  createEphemeralVolumeController,
  createVolumeController,
  createVolumeProtection,
} from './volumes/controllers.ts'

export type { Timings } from './engine/timings.ts'
export type { NodeSpec } from './node-spec.ts'

const CONTROLLERS = {
  deployment: createDeploymentController,
  replicaset: createReplicaSetController,
  replicationcontroller: createReplicationManager,
  statefulset: createStatefulSetController,
  daemonset: createDaemonSetController,
  job: createJobController,
  jobpods: createJobPodReleaser,
  cronjob: createCronJobController,
  disruptionbudget: createDisruptionBudgetController,
  endpointslice: createEndpointSliceController,
  nodelifecycle: createNodeLifecycleController,
  podgc: createPodCollector,
  scheduler: createScheduler,
  machine: createMachineController,
  kubelet: createKubelet,
  claim: createClaimController,
  volume: createVolumeController,
  loadbalancer: createLoadBalancerController,
  endpoints: createEndpointsController,
  ephemeralvolume: createEphemeralVolumeController,
  endpointmirror: createEndpointMirrorController,
  claimprotection: createClaimProtection,
  volumeprotection: createVolumeProtection,
} as const satisfies Readonly<Record<string, (deps: KubeletDeps) => WorldController>>

export type WorldControllerName = keyof typeof CONTROLLERS

/** What a cloud would provide. Off by default: a host may have real volumes and load balancers. */
export const CLOUD_CONTROLLERS: readonly WorldControllerName[] = ['claim', 'volume', 'loadbalancer']

/** Off by default: in a cluster of an earlier release, they would add objects for those that exist. */
export const NEW_CLUSTER_CONTROLLERS: readonly WorldControllerName[] = [
  'endpoints',
  'ephemeralvolume',
  'replicationcontroller',
]

/** Off by default: they matter only where Services carry traffic and volumes hold data. */
const REAL_POD_CONTROLLERS: readonly WorldControllerName[] = ['endpointmirror', 'claimprotection', 'volumeprotection']

export const WORLD_CONTROLLERS = (Object.keys(CONTROLLERS) as WorldControllerName[]).filter(
  (name) => ![...CLOUD_CONTROLLERS, ...NEW_CLUSTER_CONTROLLERS, ...REAL_POD_CONTROLLERS].includes(name),
)

/** What a real API server with a real kube-controller-manager lacks. */
export const NODES_ONLY: readonly WorldControllerName[] = ['scheduler', 'machine', 'kubelet']

/** For a vkobe member, whose syncer is in charge of nodes, of running pods and of binding claims. */
export const BESIDE_A_SYNCER: readonly WorldControllerName[] = [
  ...WORLD_CONTROLLERS.filter((name) => ![...NODES_ONLY, 'nodelifecycle', 'podgc'].includes(name)),
  ...NEW_CLUSTER_CONTROLLERS,
  ...REAL_POD_CONTROLLERS,
]

export interface SimulatedWorldOptions {
  readonly client: KubeClient
  /** How many nodes `sim-1` to `sim-N`, or which. Present Nodes of these names stay as they are. */
  readonly nodes: number | readonly NodeSpec[]
  /** Default: the system's. */
  readonly clock?: Clock
  readonly random?: Random
  readonly log?: Log
  /** Ends it, like `stop`. */
  readonly signal?: AbortSignal
  /** Default: `WORLD_CONTROLLERS`. */
  readonly controllers?: readonly WorldControllerName[]
  readonly timings?: Partial<Timings>
  /** Controllers create no more pods once there are this many. Default: no limit. */
  readonly maxPods?: number
  /**
   * Holds workloads back until the nodes are Ready. Otherwise those that already exist crowd on the first node, and a DaemonSet
   * reports that it has rolled out to none. Default false.
   */
  readonly nodesFirst?: boolean
}

export interface SimulatedWorld {
  /** Makes one more node, at any time; a Node of that name stays as it is. To take one away, delete the Node. */
  addNode(spec: NodeSpec): Promise<void>
  /** Ends all controllers. Nodes and pods stay as they are, and go on with the next start. */
  stop(): Promise<void>
}

/**
 * Resolves when all controllers run and the nodes are made.
 * @throws KubeError when the API server refuses the nodes; RangeError for timings or a number of nodes that make no sense.
 */
export async function startSimulatedWorld(options: SimulatedWorldOptions): Promise<SimulatedWorld> {
  const specs = nodeSpecs(options.nodes)
  const stopping = new AbortController()
  const signal = options.signal === undefined ? stopping.signal : AbortSignal.any([options.signal, stopping.signal])
  const recorders = createRecorders(options)
  const deps = worldDeps(options, recorders.of)
  const names = options.controllers ?? WORLD_CONTROLLERS
  const controllers = names.map((name) => ({ name, ...CONTROLLERS[name](deps) }))
  const caches = new Set<Informer<KubeObject>>(controllers.flatMap(({ needs }) => needs))
  await Promise.all([...caches].map((informer) => informer.start(signal)))
  const nodesUp = options.nodesFirst ? awaitNodes(deps, specs, signal) : undefined
  const running = Promise.all(
    controllers.map(async ({ name, controller }) => {
      if (name !== 'machine' && name !== 'nodelifecycle') await nodesUp
      if (!signal.aborted) await controller.run(signal)
    }),
  )
  const stop = async (): Promise<void> => {
    stopping.abort()
    await running
    await Promise.all([...caches].map((informer) => informer.stopped()))
    await recorders.close()
  }
  try {
    for (const spec of specs) await addNode(options.client, spec)
  } catch (error) {
    await stop()
    throw error
  }
  return { addNode: (spec) => addNode(options.client, spec), stop }
}

function worldDeps(options: SimulatedWorldOptions, recorder: KubeletDeps['recorder']): KubeletDeps {
  const { client, clock = systemClock, random = Math.random, log = silentLog } = options
  const caches = createCaches({ client, clock, log })
  const timings = resolveTimings(options.timings)
  return { client, caches, clock, random, log, recorder, timings, maxPods: options.maxPods, uuid: randomUUID }
}

async function addNode(client: KubeClient, spec: NodeSpec): Promise<void> {
  try {
    await client.create(NODES, renderNode(spec))
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
  }
}

/** One for each component that reports. */
function createRecorders({ client, clock = systemClock, log = silentLog }: SimulatedWorldOptions) {
  const recorders = new Map<string, EventRecorder>()
  const of = (component: string): EventRecorder => {
    const known = recorders.get(component)
    if (known !== undefined) return known
    const made = createEventRecorder({ client, component, instance: component, clock, log })
    recorders.set(component, made)
    return made
  }
  const close = async (): Promise<void> => {
    await Promise.all([...recorders.values()].map((recorder) => recorder.flush(1_000)))
    for (const recorder of recorders.values()) recorder.close()
  }
  return { of, close }
}
