/**
 * Handles a member's workloads as a client of its API server. With simulated nodes, it runs the simulation. Without
 * them, it gives each workload an Event that explains why nothing runs.
 */
import { once } from 'node:events'
import { DAEMON_SETS, DEPLOYMENTS, REPLICA_SETS, STATEFUL_SETS } from '../../../api/builtin/apps.ts'
import { CRON_JOBS, JOBS } from '../../../api/builtin/batch.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import type { ResourceType } from '../../../api/resource.ts'
import type { CheckOptions } from '../../../embedded-kubernetes/simulation/checks/obstacle.ts'
import { assumeReady } from '../../../embedded-kubernetes/simulation/review/assume-ready.ts'
import type { ClusterReview } from '../../../embedded-kubernetes/simulation/review/review.ts'
import {
  CLOUD_CONTROLLERS,
  NEW_CLUSTER_CONTROLLERS,
  type SimulatedWorld,
  startSimulatedWorld,
  WORLD_CONTROLLERS,
} from '../../../embedded-kubernetes/simulation/world.ts'
import { type Authority, runSigner } from '../../../embedded-kubernetes/workload-controllers/signer.ts'
import { createInformer } from '../../../kube/cache/informer.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import { systemClock } from '../../../kube/clock.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { createEventRecorder } from '../../../kube/events/event-recorder.ts'
import { type Log, silentLog } from '../../../kube/log.ts'
import type { SimulationSettings } from '../records/member-record.ts'
import { MAX_PODS, memberNodes } from './member-nodes.ts'

export interface WorkloadsOptions {
  /** Returns the kubeconfig of the member's administrator. */
  kubeconfig(): string
  /** Returns the member's CA, which signs CertificateSigningRequests. */
  readonly authority: () => Authority
  readonly simulatedNodes: number
  readonly simulation?: SimulationSettings | undefined
  /**
   * Whether the member was created with its nodes and other initial objects. A member from an earlier release was not,
   * and gets its nodes with its first workload.
   */
  readonly hasInitialObjects: boolean
  readonly version: string | undefined
  readonly onError: (error: unknown, context: string) => void
}

export interface WorkloadsRun extends WorkloadsOptions {
  readonly checks: CheckOptions
  readonly review: ClusterReview | undefined
  readonly onStarted: (world: SimulatedWorld) => void
}

const COMPONENT = 'kobe-workloads'
const WORKLOAD_KINDS: readonly ResourceType[] = [
  PODS,
  DEPLOYMENTS,
  REPLICA_SETS,
  STATEFUL_SETS,
  DAEMON_SETS,
  JOBS,
  CRON_JOBS,
]
const DISABLED = {
  type: 'Warning',
  reason: 'WorkloadsDisabled',
  message:
    'nothing acts on this object: the cluster is an API server without controllers or nodes. Set spec.backend.embedded.workloads of its pool to simulated, or use backend k3s for real containers',
} as const

interface Run {
  readonly client: KubeClient
  readonly log: Log
  readonly signal: AbortSignal
}

/** Handles the member's workloads until `signal` aborts, and resolves once everything has stopped. */
export async function runWorkloads(options: WorkloadsRun, signal: AbortSignal): Promise<void> {
  const client = createKubeClient({ kubeconfig: options.kubeconfig(), userAgent: COMPONENT })
  const report = (fields: object, message: string) => {
    const error = 'err' in fields ? fields.err : JSON.stringify(fields)
    // A refused write is not logged as an error of Kobe, because it usually comes from a mistake in the user's objects.
    if (!isKubeError(error, 'Invalid', 'Forbidden', 'BadRequest')) options.onError(error, message)
  }
  const log: Log = { ...silentLog, warn: report, error: report, child: () => log }
  const run = { client, log, signal }
  try {
    await (options.simulatedNodes > 0 ? simulate(run, options) : explainInaction(run))
  } finally {
    client.close()
  }
}

async function simulate(
  run: Run,
  { simulatedNodes, simulation = {}, onStarted, version, hasInitialObjects, authority, checks, review }: WorkloadsRun,
): Promise<void> {
  const world = await startSimulatedWorld({
    ...run,
    // No nodes are created if they were among the initial objects, so that a node which the user has deleted does not come back.
    nodes: hasInitialObjects ? [] : memberNodes(simulatedNodes, version),
    controllers: [...WORLD_CONTROLLERS, ...CLOUD_CONTROLLERS, ...(hasInitialObjects ? NEW_CLUSTER_CONTROLLERS : [])],
    timings: { nodeReadyDelayMs: 0 },
    nodesFirst: true,
    checks,
    maxPods: MAX_PODS,
  })
  onStarted(world)
  const stops = review && simulation.assumeReady?.map((resource) => assumeReady(run.client, review, resource))
  try {
    if (hasInitialObjects) await runSigner(run, authority)
    if (!run.signal.aborted) await once(run.signal, 'abort')
  } finally {
    await Promise.all([world.stop(), ...(stops ?? []).map((stop) => stop())])
  }
}

async function explainInaction({ client, log, signal }: Run): Promise<void> {
  const common = { clock: systemClock, log }
  const recorder = createEventRecorder({ ...common, client, component: COMPONENT, instance: COMPONENT })
  const watching = WORKLOAD_KINDS.map(async (kind) => {
    const informer = createInformer(client, kind, common)
    informer.on(({ type, object }) => {
      if (type === 'ADDED') recorder.record(object, DISABLED)
    })
    await informer.start(signal)
    await informer.stopped()
  })
  await Promise.all(watching).finally(() => recorder.close())
}
