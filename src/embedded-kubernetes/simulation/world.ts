/**
 * A cluster's world without machines: the controllers, the scheduler and the kubelets that a Kubernetes API server needs
 * so that workloads run. Pods are only objects that change as if something ran: there are no containers and no logs.
 * Knows nothing but a client, so it also runs, as scheduler and kubelet alone, beside real controllers.
 */

import { randomUUID } from 'node:crypto'
import { NODES } from '../../api/builtin/node.ts'
import { type Findings, NO_FINDINGS } from '../../api/simulation-report.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { createIfMissing } from '../../kube/get-if-present.ts'
import { objectKey } from '../../kube/object-key.ts'
import { BY_NAMESPACE } from '../workload-controllers/engine/caches.ts'
import type { ManagedController } from '../workload-controllers/engine/planned-controller.ts'
import { type AddressOf, createLoadBalancerController } from '../workload-controllers/load-balancer/controller.ts'
import { createManager, type ManagerOptions, WORKLOAD_CONTROLLERS } from '../workload-controllers/manager.ts'
import { createNodeLifecycleController, createPodCollector } from '../workload-controllers/node-lifecycle/controller.ts'
import { createScheduler } from '../workload-controllers/scheduler/controller.ts'
import { createClaimController, createVolumeController } from '../workload-controllers/volumes/controllers.ts'
import { createAutoscalerController } from './autoscaler/controller.ts'
import { awaitNodes } from './await-nodes.ts'
import { catchUp } from './catch-up.ts'
import { createLedger } from './checks/ledger.ts'
import type { Checked } from './checks/obstacle.ts'
import { createKubelet, createMachineController, type KubeletDeps } from './kubelet/controllers.ts'
import { type NodeSpec, nodeSpecs, renderNode } from './node-spec.ts'
import { resolveTimings, type Timings } from './timings.ts'
import { planSimulatedClaim } from './volumes.ts'

export type { NodeSpec } from './node-spec.ts'
export type { Timings } from './timings.ts'

/** A name under `.invalid` never resolves. */
const simulatedAddress: AddressOf = ({ metadata }) => ({
  hostname: `${metadata.name}.${metadata.namespace}.simulated.invalid`,
})

const CONTROLLERS = {
  ...WORKLOAD_CONTROLLERS,
  nodelifecycle: (deps) => createNodeLifecycleController(deps, deps.timings.nodeGraceMs),
  podgc: (deps) => createPodCollector(deps, deps.timings.orphanGraceMs),
  scheduler: (deps) => createScheduler(deps, deps.checks),
  machine: createMachineController,
  kubelet: createKubelet,
  claim: (deps) =>
    createClaimController(deps, (claim) => planSimulatedClaim({ ...claim, strict: deps.checks?.strict })),
  volume: createVolumeController,
  autoscaler: createAutoscalerController,
  loadbalancer: (deps) => createLoadBalancerController(deps, simulatedAddress),
} as const satisfies Readonly<Record<string, (deps: KubeletDeps) => ManagedController>>

export type WorldControllerName = keyof typeof CONTROLLERS

/** What a cloud would provide. Off by default: a host may have real volumes and load balancers. */
export const CLOUD_CONTROLLERS: readonly WorldControllerName[] = ['claim', 'volume', 'loadbalancer', 'autoscaler']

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

export interface SimulatedWorldOptions extends ManagerOptions, Checked {
  /** How many nodes `sim-1` to `sim-N`, or which. Present Nodes of these names stay as they are. */
  readonly nodes: number | readonly NodeSpec[]
  /** Default: `WORLD_CONTROLLERS`. */
  readonly controllers?: readonly WorldControllerName[]
  readonly timings?: Partial<Timings>
  /**
   * Holds workloads back until the nodes are Ready. Otherwise those that already exist crowd on the first node, and a DaemonSet
   * reports that it has rolled out to none. Default false.
   */
  readonly nodesFirst?: boolean
}

export interface SimulatedWorld {
  /** Makes one more node, at any time; a Node of that name stays as it is. To take one away, delete the Node. */
  addNode(spec: NodeSpec): Promise<void>
  /** What waits and what was let through. Empty without `checks`. */
  findings(): Findings
  /** The same for a job that has ended. It first waits until the controllers have acted on the last writes. */
  finalFindings(timeoutMs: number): Promise<Findings>
  /** Ends all controllers. Nodes and pods stay as they are, and go on with the next start. */
  stop(): Promise<void>
}

/**
 * Resolves when all controllers run and the nodes are made.
 * @throws KubeError when the API server refuses the nodes; RangeError for timings or a number of nodes that make no sense.
 */
export async function startSimulatedWorld(options: SimulatedWorldOptions): Promise<SimulatedWorld> {
  const specs = nodeSpecs(options.nodes)
  const timings = resolveTimings(options.timings)
  const { deps: shared, signal, start, stop } = createManager(options)
  const { checks } = options
  const ledger = checks && createLedger(shared)
  const deps = {
    ...shared,
    recorder: (ledger ?? shared).recorder,
    checks,
    onInspected: ledger?.inspected,
    timings,
    uuid: randomUUID,
  }
  const controllers = (options.controllers ?? WORLD_CONTROLLERS).map((name) => ({ name, ...CONTROLLERS[name](deps) }))
  if (checks?.strict) retryWithNewAccounts(deps, controllers)
  let nodesUp: Promise<void> | undefined
  await start(controllers, async ({ name }) => {
    if (!options.nodesFirst || name === 'machine' || name === 'nodelifecycle') return
    nodesUp ??= awaitNodes(deps, specs, signal)
    await nodesUp
  })
  try {
    for (const spec of specs) await addNode(options.client, spec)
  } catch (error) {
    await stop()
    throw error
  }
  return {
    addNode: (spec) => addNode(options.client, spec),
    findings: () => ledger?.findings() ?? NO_FINDINGS,
    async finalFindings(timeoutMs) {
      if (ledger === undefined) return NO_FINDINGS
      const hasCaughtUp = await catchUp({ ...deps, controllers, held: ledger.held }, timeoutMs)
      return { ...ledger.findings(true), isIncomplete: !hasCaughtUp }
    },
    stop,
  }
}

const POD_MAKERS: readonly WorldControllerName[] = [
  'replicaset',
  'replicationcontroller',
  'statefulset',
  'daemonset',
  'job',
]

/** A workload whose pods were refused would otherwise wait for the end of its backoff. */
function retryWithNewAccounts(
  { caches }: KubeletDeps,
  controllers: readonly (ManagedController & { name: WorldControllerName })[],
): void {
  const makers = controllers.filter(({ name }) => POD_MAKERS.includes(name))
  caches.serviceAccounts.on(({ type, object }) => {
    if (type !== 'ADDED') return
    for (const {
      controller,
      needs: [subjects],
    } of makers)
      for (const subject of subjects?.byIndex(BY_NAMESPACE, object.metadata.namespace ?? '') ?? [])
        controller.enqueue(objectKey(subject))
  })
}

async function addNode(client: KubeClient, spec: NodeSpec): Promise<void> {
  await createIfMissing(client, NODES, renderNode(spec))
}
