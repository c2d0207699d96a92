import type { KubeObject } from '../../api/resource.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { type Clock, systemClock } from '../../kube/clock.ts'
import { createEventRecorder, type EventRecorder } from '../../kube/events/event-recorder.ts'
import { type Log, silentLog } from '../../kube/log.ts'
import { createCronJobController } from './cron-job/controller.ts'
import { createDaemonSetController } from './daemon-set/controller.ts'
import { createDeploymentController } from './deployment/controller.ts'
import { createDisruptionBudgetController } from './disruption-budget/controller.ts'
import {
  createEndpointMirrorController,
  createEndpointSliceController,
  createEndpointsController,
} from './endpoints/controllers.ts'
import { createCaches } from './engine/caches.ts'
import type { ManagerDeps, Random } from './engine/deps.ts'
import type { ManagedController } from './engine/planned-controller.ts'
import { createJobController, createJobPodReleaser } from './job/controller.ts'
import { createReplicaSetController, createReplicationManager } from './replica-set/controller.ts'
import { createStatefulSetController } from './stateful-set/controller.ts'
import {
  createClaimProtection,
  createEphemeralVolumeController,
  createVolumeProtection,
} from './volumes/controllers.ts'

export const WORKLOAD_CONTROLLERS = {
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
  endpoints: createEndpointsController,
  ephemeralvolume: createEphemeralVolumeController,
  endpointmirror: createEndpointMirrorController,
  claimprotection: createClaimProtection,
  volumeprotection: createVolumeProtection,
} as const satisfies Readonly<Record<string, (deps: ManagerDeps) => ManagedController>>

export interface ManagerOptions {
  readonly client: KubeClient
  /** The clock that the controllers use. The default is the system clock. */
  readonly clock?: Clock
  readonly random?: Random
  readonly log?: Log
  /** Stops the controllers when it is aborted, as `stop` does. */
  readonly signal?: AbortSignal
  /** The number of pods in the cluster at which the controllers stop creating more. By default there is no limit. */
  readonly maxPods?: number
}

interface Manager {
  readonly deps: ManagerDeps
  readonly signal: AbortSignal
  /** Resolves when the caches are filled. Each controller then runs as soon as `mayRun` resolves for it. */
  start<T extends ManagedController>(
    controllers: readonly T[],
    mayRun?: (controller: T) => Promise<void>,
  ): Promise<void>
  stop(): Promise<void>
}

export function createManager(options: ManagerOptions): Manager {
  const { client, clock = systemClock, random = Math.random, log = silentLog, maxPods } = options
  const stopping = new AbortController()
  const signal = options.signal === undefined ? stopping.signal : AbortSignal.any([options.signal, stopping.signal])
  const recorders = createRecorders(options)
  let informers: Informer<KubeObject>[] = []
  let running: Promise<void>[] = []
  return {
    deps: { client, caches: createCaches({ client, clock, log }), clock, random, log, recorder: recorders.of, maxPods },
    signal,
    async start(controllers, mayRun) {
      informers = [...new Set(controllers.flatMap(({ needs }) => needs))]
      await Promise.all(informers.map((informer) => informer.start(signal)))
      running = controllers.map(async (one) => {
        await mayRun?.(one)
        if (!signal.aborted) await one.controller.run(signal)
      })
    },
    async stop() {
      stopping.abort()
      await Promise.all(running)
      await Promise.all(informers.map((informer) => informer.stopped()))
      await recorders.close()
    },
  }
}

/** Creates Event recorders on demand, one for each component that reports Events. */
function createRecorders({ client, clock = systemClock, log = silentLog }: ManagerOptions) {
  const recorders = new Map<string, EventRecorder>()
  const of = (component: string): EventRecorder =>
    recorders.getOrInsertComputed(component, () =>
      createEventRecorder({ client, component, instance: component, clock, log }),
    )
  const close = async (): Promise<void> => {
    await Promise.all([...recorders.values()].map((recorder) => recorder.flush(1_000)))
    for (const recorder of recorders.values()) recorder.close()
  }
  return { of, close }
}
