/** Holds what the observer's parts share: their view of a run, its result, and the interface of a fault of the targets. */

import { parseDuration } from '../../../src/api/duration.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import type { FakeApiServer } from './api-server.ts'
import type { Course } from './course.ts'
import type { Accepts } from './exemptions.ts'
import type { Verdict } from './observer.ts'
import { RUN_NODE_TIMEOUT, type Scenario } from './scenario.ts'

export interface FaultContext {
  readonly api: FakeApiServer
  readonly clock: Clock
  readonly scenario: Scenario
  readonly course: Course
  readonly accepts: Accepts
  readonly report: (kind: Verdict['kind'], message: string) => void
}

export interface Result {
  readonly phase: string
  /** If the operation froze and was cancelled, this has both of its messages. */
  readonly message: string
  /** Lists the nodes that the result calls suspect. */
  readonly suspects: readonly string[]
}

/** A fault causes its trouble, and judges how the operator answers it. */
export interface NodeFault {
  /** Is true while the fault may stop an operation. */
  readonly mayStop: boolean
  /** Returns true if the fault has affected the node, which may then be called suspect. */
  affects(node: string): boolean
  /** Judges an operation that has ended. */
  ended(result: Result): void
  mend(): void
}

export const nodeTimeoutMs = (api: FakeApiServer): number =>
  parseDuration(api.all(MANAGED_CLUSTERS)[0]?.spec.nodeTimeout ?? RUN_NODE_TIMEOUT) ?? 0

/** Returns true if the message has this name, and not just a longer one that begins with it. */
export const names = (message: string, name: string): boolean => new RegExp(`${name}(?![\\w-])`).test(message)

/** Returns true for a target that would take pods. A control node, a dead worker, or one that somebody has cordoned, takes none anyway. */
export const takesPods = ({ ingredients }: Scenario, node: string): boolean =>
  !node.startsWith('control-') && !ingredients.some(({ dead, cordoned }) => node === `worker-${dead ?? cordoned}`)
