/**
 * Runs the controllers, the scheduler and the simulated kubelets that a Kubernetes API server needs in order to run
 * workloads without machines. Pods change their status as if they ran, but they have no containers and no logs. The
 * simulation needs only an API client, so it can also run just the scheduler and the kubelets beside a real
 * kube-controller-manager.
 */

import { randomUUID } from 'node:crypto'
import { NODES } from '../../api/builtin/node.ts'
import { type Findings, NO_FINDINGS } from '../../api/simulation-report.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { createIfMissing } from '../../kube/get-if-present.ts'
import { objectKey } from '../../kube/object-key.ts'
import { BY_NAMESPACE } from '../workload-controllers/engine/caches.ts'
import type { ManagerDeps } from '../workload-controllers/engine/deps.ts'
import type { ManagedController } from '../workload-controllers/engine/planned-controller.ts'
import { type AddressOf, createLoadBalancerController } from '../workload-controllers/load-balancer/controller.ts'
import { createManager, type ManagerOptions, WORKLOAD_CONTROLLERS } from '../workload-controllers/manager.ts'
import { createNodeLifecycleController, createPodCollector } from '../workload-controllers/node-lifecycle/controller.ts'
import { createScheduler } from '../workload-controllers/scheduler/controller.ts'
import { createClaimController, createVolumeController } from '../workload-controllers/volumes/controllers.ts'
import { createAutoscalerController } from './autoscaler/controller.ts'
import { catchUp } from './catch-up.ts'
import { createLedger } from './checks/ledger.ts'
import type { Checked } from './checks/obstacle.ts'
import { createKubelet, createMachineController, type KubeletDeps } from './kubelet/controllers.ts'
import { isWorking } from './kubelet/plan-node.ts'
import { type NodeSpec, nodeSpecs, renderNode } from './node-spec.ts'
import { resolveTimings, type Timings } from './timings.ts'
import { planSimulatedClaim } from './volumes.ts'

const POLL_MS = 20
/** The longest wait for the nodes. It is limited because a node may have been powered off, and workloads must still start. */
const MAX_WAIT_MS = 5_000

export type { NodeSpec } from './node-spec.ts'
export type { Timings } from './timings.ts'

/** Returns the address of a simulated load balancer. It is a host name under `.invalid`, which never resolves. */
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

/**
 * The controllers that simulate what a cloud would provide. They are off by default, because the cluster may have real
 * volumes and load balancers.
 */
export const CLOUD_CONTROLLERS: readonly WorldControllerName[] = ['claim', 'volume', 'loadbalancer', 'autoscaler']

/**
 * The controllers that are meant for new simulated clusters. They are off by default, because in a cluster that an
 * earlier release created they would add objects, such as Endpoints, for what already exists.
 */
export const NEW_CLUSTER_CONTROLLERS: readonly WorldControllerName[] = [
  'endpoints',
  'ephemeralvolume',
  'replicationcontroller',
]

/** The controllers that are off by default because they matter only with real pods, where Services carry traffic and volumes hold data. */
const REAL_POD_CONTROLLERS: readonly WorldControllerName[] = ['endpointmirror', 'claimprotection', 'volumeprotection']

export const WORLD_CONTROLLERS = (Object.keys(CONTROLLERS) as WorldControllerName[]).filter(
  (name) => ![...CLOUD_CONTROLLERS, ...NEW_CLUSTER_CONTROLLERS, ...REAL_POD_CONTROLLERS].includes(name),
)

/** The controllers to run beside a real API server and a real kube-controller-manager. */
export const NODES_ONLY: readonly WorldControllerName[] = ['scheduler', 'machine', 'kubelet']

export interface SimulatedWorldOptions extends ManagerOptions, Checked {
  /** The nodes to create, as a list or as a number N for `sim-1` to `sim-N`. An existing Node with one of these names is left unchanged. */
  readonly nodes: number | readonly NodeSpec[]
  /** The controllers to run. The default is `WORLD_CONTROLLERS`. */
  readonly controllers?: readonly WorldControllerName[]
  readonly timings?: Partial<Timings>
  /**
   * If true, the controllers that do not manage nodes first wait a few seconds at most for the nodes to be Ready.
   * Otherwise the pods of existing workloads may all land on the first node, and a DaemonSet may report a finished
   * rollout with no pods. The default is false.
   */
  readonly nodesFirst?: boolean
}

export interface SimulatedWorld {
  /** Creates one more node, unless a Node of that name exists. To remove a node, delete its Node object. */
  addNode(spec: NodeSpec): Promise<void>
  /**
   * Returns the problems found so far: objects that are stuck, such as a pod whose Secret is missing, and objects that
   * the simulation let proceed with a warning. The report is empty if the simulation was started without `checks`.
   */
  findings(): Findings
  /**
   * Returns the findings once the job that uses the cluster has ended. It first waits, up to `timeoutMs`, until the
   * controllers have acted on the last writes.
   */
  finalFindings(timeoutMs: number): Promise<Findings>
  /** Stops all controllers. Nodes and pods stay as they are, and continue when a simulation is started again. */
  stop(): Promise<void>
}

/**
 * Starts the simulation. Resolves when all controllers are running and the nodes have been created.
 * @throws KubeError if the API server refuses a node, or RangeError if a timing or the number of nodes is invalid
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

/**
 * Requeues the workloads of a namespace whenever a ServiceAccount is created in it. A workload whose pods were refused
 * for a missing account would otherwise wait until its backoff ends.
 */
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

/** Waits until pods can be scheduled on all the given nodes, but no longer than `MAX_WAIT_MS`. */
async function awaitNodes(
  { caches, clock }: ManagerDeps,
  specs: readonly NodeSpec[],
  signal: AbortSignal,
): Promise<void> {
  const takesPods = ({ name }: NodeSpec): boolean => {
    const node = caches.nodes.get(undefined, name)
    return (
      node !== undefined &&
      isWorking(node) &&
      !node.spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/not-ready')
    )
  }
  const deadline = clock.monotonic() + MAX_WAIT_MS
  while (!specs.every(takesPods) && clock.monotonic() < deadline && !signal.aborted) await clock.after(POLL_MS)
}
