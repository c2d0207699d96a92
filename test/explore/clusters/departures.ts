/** What must hold when a node goes for good, whichever command takes it away. These rules read only the API's objects and the result. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { milliCpuOf, WORKER_MILLI_CPU } from './activity.ts'
import { closedGate } from './admission.ts'
import { isReady, podsOfApp, type Stored } from './api-server.ts'
import { isCordonedByKobe, isDaemon } from './course.ts'
import { type FaultContext, names, type Result } from './node-faults.ts'
import { holdsOnlyCopy, VOLUME } from './only-copy.ts'
import { type App, appsOf } from './scenario.ts'
import { chosenWorkers, endsMachines, letsPodsWait } from './ways.ts'

/** A replacement has another hostname, so a pod that selects one does not fit there. */
const waitsForReplacement = ({ spec, status }: Stored): boolean =>
  !spec.nodeName &&
  spec.nodeSelector?.['kubernetes.io/hostname'] === undefined &&
  status.conditions?.some(({ reason }: Stored) => reason === 'Unschedulable')

export class Departures {
  readonly #context: FaultContext
  /** Returns the apps that still lack pods, some of which were evicted from this node. */
  readonly #shortThrough: (node: string) => App[]
  readonly #gone = new Set<string>()
  /** Holds `APP NODE` for each daemon that was evicted. */
  readonly #flushed = new Set<string>()
  /** Holds the UIDs of the pods that had a node at the running operation's first eviction. */
  #firstPods: Set<string> | undefined
  #movedTwice: string[] = []

  constructor(context: FaultContext, shortThrough: (node: string) => App[]) {
    const { api, course } = context
    this.#context = context
    this.#shortThrough = shortThrough
    if (course.fate !== 'returns') course.onTakeDown.push((node) => this.#goes(node))
    // The next replacement of a node has the name of the one that failed, and is another machine.
    course.onTarget.push((node) => {
      this.#gone.delete(node)
      for (const key of this.#flushed) if (key.endsWith(` ${node}`)) this.#flushed.delete(key)
    })
    api.listeners.push(({ type, object }) => {
      if (type === 'EVICTED' && isDaemon(object)) this.#daemonEvicted(object)
      else if (type === 'EVICTED') this.#evicted(object)
    })
  }

  #appOf = ({ metadata }: Stored): App | undefined =>
    appsOf(this.#context.scenario).find(({ name }) => name === metadata.labels?.app)

  #nodeOf = (name: string): Stored => this.#context.api.all(NODES).find(({ metadata }) => metadata.name === name)

  /** Returns the tenants' pods that a drain has to move. An evicted pod on a dead node may still run, until somebody ends the machine. */
  #podsOn(name: string): Stored[] {
    const { api, scenario } = this.#context
    const node = this.#nodeOf(name)
    if (node === undefined) return []
    const endsWithMachine = ({ metadata }: Stored): boolean =>
      !isReady(node) && endsMachines(scenario) && metadata.deletionTimestamp !== undefined
    const mustMove = (pod: Stored): boolean => this.#appOf(pod) !== undefined && !isDaemon(pod) && !endsWithMachine(pod)
    return api.all(PODS).filter((pod) => pod.spec.nodeName === name && mustMove(pod))
  }

  #evicted({ metadata, spec }: Stored): void {
    const placed = (pod: Stored): string[] => (pod.spec.nodeName ? [pod.metadata.uid] : [])
    this.#firstPods ??= new Set(this.#context.api.all(PODS).flatMap(placed))
    const { course, accepts } = this.#context
    if (!this.#firstPods.has(metadata.uid) && !accepts('givenBack', course.wasGivenBack(spec.nodeName)))
      this.#movedTwice.push(`${metadata.name} from ${spec.nodeName}`)
  }

  /** A process that is killed may not know whether its eviction has happened, so it may repeat it. */
  #daemonEvicted(pod: Stored): void {
    const { scenario, report } = this.#context
    const { metadata, spec } = pod
    const key = `${metadata.labels?.app} ${spec.nodeName}`
    const harm = (why: string): void => report('Harm', `the daemon ${metadata.name} is evicted ${why}`)
    const mayRepeat = scenario.ingredients.some(({ killOperatorAt, killRunAfter }) => killOperatorAt ?? killRunAfter)
    if (!endsMachines(scenario)) harm(`from ${spec.nodeName}, whose machine stays`)
    if (this.#flushed.has(key) && !mayRepeat) harm(`from ${spec.nodeName} for the second time`)
    if (this.#isLastDaemon(pod)) harm('as the last Ready one of its Service outside of the batch')
    this.#flushed.add(key)
  }

  /** Where pods may wait for the replacement, the last one may go until a new node has shown that it lacks such a pod. */
  #isLastDaemon(pod: Stored): boolean {
    const { api, course } = this.#context
    const stays = ({ spec: { nodeName } }: Stored): boolean =>
      nodeName !== pod.spec.nodeName && this.#nodeOf(nodeName) && !isCordonedByKobe(this.#nodeOf(nodeName))
    if (!isReady(pod) || (letsPodsWait(course.fate) && course.targets.size === 0)) return false
    return !podsOfApp(api, pod.metadata.labels?.app).filter(isReady).some(stays)
  }

  #goes(node: string): void {
    const { api, scenario, course, report, accepts } = this.#context
    const harm = (why: string): void => report('Harm', `${node} goes for good ${why}`)
    const isReplacement = course.fate !== 'removed' && course.targets.has(node)
    if (!chosenWorkers(scenario).includes(node) && !isReplacement) harm('although it is not chosen')
    if (this.#gone.has(node)) harm('for the second time')
    this.#gone.add(node)
    if (holdsOnlyCopy(api, node)) harm('with the only copy of a volume')
    for (const { metadata } of this.#podsOn(node)) harm(`with ${metadata.name} on it`)
    const owed = [...this.#unsettled(node), ...this.#daemonsAtRisk(node)]
    if (owed.length > 0 && !accepts('repair', course.isRepair(node))) for (const why of owed) harm(why)
  }

  /** Returns what the workloads that have left the node are still owed. */
  #unsettled(node: string): string[] {
    const { api, course, accepts } = this.#context
    const waits = (name: string | undefined): boolean =>
      name !== undefined && letsPodsWait(course.fate) && podsOfApp(api, name).some(waitsForReplacement)
    // No successor is admitted while the last pod of a webhook waits for the replacement.
    return this.#shortThrough(node)
      .filter(({ name }) => !accepts('podWaitsForSuccessor', waits(closedGate(api)) || waits(name)))
      .filter(({ name }) => !accepts('forcedDeletion', course.wasForced(name)))
      .map(({ name }) => `before ${name} is Ready elsewhere`)
  }

  #daemonsAtRisk(node: string): string[] {
    const { api, scenario } = this.#context
    const daemons = api.all(PODS).filter((pod) => pod.spec.nodeName === node && isDaemon(pod) && isReady(pod))
    return daemons.flatMap((pod) => {
      const { name, labels } = pod.metadata
      if (this.#isLastDaemon(pod)) return `with ${name}, the last Ready daemon of its Service`
      const isOwedStop = endsMachines(scenario) && !this.#flushed.has(`${labels?.app} ${node}`)
      return isOwedStop ? `without an orderly stop of the daemon ${name}` : []
    })
  }

  /** Returns the chosen nodes that still have pods, or whose machine has not been ended although it should. */
  undone(): string[] {
    const { scenario } = this.#context
    return chosenWorkers(scenario).filter(
      (node) => this.#podsOn(node).length > 0 || (endsMachines(scenario) && !this.#gone.has(node)),
    )
  }

  /** Returns true if a refusal names a cause that is real. */
  justifies(message: string): boolean {
    const { api, scenario, course } = this.#context
    const chosen = chosenWorkers(scenario)
    const hasNoPlace = (pod: Stored): boolean => {
      const { name, isPinned, later } = this.#appOf(pod) ?? {}
      return (isPinned === true || later === 'grow') && message.includes(`default/${name}`)
    }
    const isTainted = (node: string): boolean =>
      this.#nodeOf(node)?.spec.taints?.some(
        ({ key, effect }: Stored) => effect !== 'PreferNoSchedule' && message.includes(key),
      )
    if (message.includes('untolerated taint') && [...course.targets].some(isTainted)) return true
    if (message.includes(VOLUME) && chosen.some((node) => holdsOnlyCopy(api, node))) return true
    const leaving = api.all(PODS).filter(({ spec }) => chosen.includes(spec.nodeName))
    const named = leaving.filter(({ metadata }) => names(message, `default/${metadata.labels?.app}`))
    if (named.some((pod) => isDaemon(pod) && isReady(pod) && !this.#hasStayingSibling(pod))) return true
    if (letsPodsWait(course.fate)) return false
    return chosen.flatMap((node) => this.#podsOn(node)).some(hasNoPlace) || named.some((pod) => this.#isTooLarge(pod))
  }

  #hasStayingSibling({ metadata }: Stored): boolean {
    const { api, scenario } = this.#context
    return podsOfApp(api, metadata.labels.app).some(
      (one) => isReady(one) && !chosenWorkers(scenario).includes(one.spec.nodeName),
    )
  }

  /** Returns true if no open staying node has the CPU that the pod requests. */
  #isTooLarge(pod: Stored): boolean {
    const { api, scenario } = this.#context
    const staying = api
      .all(NODES)
      .filter(
        (node) => isReady(node) && !node.spec.unschedulable && !chosenWorkers(scenario).includes(node.metadata.name),
      )
    const usedOn = (node: string): number => this.#podsOn(node).reduce((sum, one) => sum + milliCpuOf(one), 0)
    return staying.every(({ metadata }) => usedOn(metadata.name) + milliCpuOf(pod) > WORKER_MILLI_CPU)
  }

  /** Judges an operation that has ended, with all its kills and resumes. */
  ended({ phase, message }: Result): void {
    const { course, report } = this.#context
    if (phase === 'Succeeded' && course.fate !== 'returns')
      for (const node of this.undone()) report('Untruth', `${node} is neither gone nor empty after: ${message}`)
    // Nodes that are removed are all cordoned first, so no successor can land on one.
    if (phase === 'Succeeded' && course.fate === 'removed')
      for (const move of this.#movedTwice) report('Harm', `a pod moves twice: ${move}`)
    this.#firstPods = undefined
    this.#movedTwice = []
    this.#flushed.clear()
  }
}
