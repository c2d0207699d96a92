/** Judges the pods that the operator deletes. A forced drain may do that only once its time is over. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { isReady, type Stored } from './api-server.ts'
import { isCordonedByKobe } from './course.ts'
import type { FaultContext } from './node-faults.ts'
import { forcesDrains } from './scenario.ts'

/** The default of `drain.timeout`, less the second that Kobe's stored times may lose. */
const DRAIN_MS = 298_000

export class ForcedDrains {
  readonly #context: FaultContext
  /** By node: when Kobe cordoned it. */
  readonly #since = new Map<string, number>()

  constructor(context: FaultContext) {
    const { api, clock } = context
    this.#context = context
    api.listeners.push(({ object, old }) => {
      if (object.kind !== 'Node' || old === undefined) return
      if (isCordonedByKobe(object) && !isCordonedByKobe(old)) this.#since.set(object.metadata.name, clock.now())
    })
  }

  /** Returns true if the pod was deleted by a forced drain. */
  judge({ metadata, spec }: Stored): boolean {
    const { api, clock, scenario, report } = this.#context
    const node = api.all(NODES).find((one) => one.metadata.name === spec.nodeName)
    // Nothing runs on a machine that is off, so every drain deletes its pods.
    if (!api.forced.has(metadata.uid) || node === undefined || !isReady(node)) return false
    const drainedMs = clock.now() - (this.#since.get(spec.nodeName) ?? 0)
    if (!forcesDrains(scenario) || drainedMs < DRAIN_MS)
      report('Harm', `${metadata.name} is deleted after a drain of ${Math.round(drainedMs / 1000)} s`)
    return true
  }
}
