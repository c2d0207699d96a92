/** Judges the length of every soak: no node goes down while a workload that has left it is still being tried on a target. */

import { parseDuration } from '../../../src/api/duration.ts'
import { isReady, type Stored } from './api-server.ts'
import { isDaemon } from './course.ts'
import type { FaultContext } from './node-faults.ts'
import { appsOf, forcesDrains, isSteady, type Scenario, soakTimeOf } from './scenario.ts'

/** Kobe stores times in whole seconds. */
const TOLERANCE_MS = 2_000

function soakMsOf(scenario: Scenario): number {
  const hasCheck = scenario.ingredients.some(({ degradesPods }) => degradesPods)
  return parseDuration(soakTimeOf(scenario) ?? (hasCheck ? '1m' : '30s')) ?? 0
}

export class Soaks {
  readonly #context: FaultContext
  /** By app: when a new pod of it first was Ready on a target. Its soak cannot have begun earlier. */
  readonly #since = new Map<string, number>()
  /** Holds `APP NODE` for each pod that the running operation has evicted. */
  readonly #left = new Set<string>()

  constructor(context: FaultContext) {
    const { api, clock, course } = context
    this.#context = context
    course.onTakeDown.push((node) => this.#goesDown(node))
    api.listeners.push(({ type, object, old }) => {
      const app = object.kind === 'Pod' ? object.metadata.labels?.app : undefined
      if (app === undefined) return
      if (type === 'EVICTED') this.#left.add(`${app} ${object.spec.nodeName}`)
      else if (old && isReady(object) && !isReady(old) && course.targets.has(object.spec.nodeName))
        this.#since.set(app, this.#since.get(app) ?? clock.now())
    })
  }

  ended(): void {
    this.#left.clear()
  }

  #goesDown(node: string): void {
    const { clock, scenario, course, report, accepts } = this.#context
    const soakedMs = ({ metadata }: Stored): number => clock.now() - (this.#since.get(metadata.labels.app) ?? 0)
    const isOnTrial = (pod: Stored): boolean => {
      const app = appsOf(scenario).find(({ name }) => name === pod.metadata.labels?.app)
      if (app === undefined || app.kind === 'Job' || isDaemon(pod) || !isSteady(app)) return false
      return isReady(pod) && this.#left.has(`${app.name} ${node}`) && soakedMs(pod) + TOLERANCE_MS < soakMsOf(scenario)
    }
    const pod = course.movedPods().find(isOnTrial)
    if (pod === undefined || accepts('repair', course.isRepair(node))) return
    if (
      accepts('forcedWithoutSoak', forcesDrains(scenario)) ||
      accepts('podWaitsForBatch', course.hasPodWaitingForBatch())
    )
      return
    report(
      'Harm',
      `${node} goes down although ${pod.metadata.name} has soaked for only ${Math.round(soakedMs(pod) / 1000)} s`,
    )
  }
}
