/** Dependencies shared by all controllers, built once by `manager.ts`. */
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { EventRecorder } from '../../../kube/events/event-recorder.ts'
import type { Log } from '../../../kube/log.ts'
import type { Caches } from './caches.ts'

/** Returns a number in [0, 1), as `Math.random` does. */
export type Random = () => number

export interface ManagerDeps {
  readonly client: KubeClient
  readonly caches: Caches
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  /** Returns a recorder whose Events name `component` as their source, such as `deployment-controller`. */
  readonly recorder: (component: string) => EventRecorder
  readonly maxPods: number | undefined
}
