/** Turns what the API shows into the events that every way has: a node becomes a target, is cordoned, or goes down, and a pod moves. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { type FakeApiServer, isReady, type Stored } from './api-server.ts'
import { isEndedByAutoscaler } from './full-nodes.ts'
import { forcesDrains, type Scenario } from './scenario.ts'
import { chosenWorkers, type Fate, letsPodsWait, profileOf } from './ways.ts'

type Listener = (node: string) => void

export const isCordonedByKobe = ({ metadata, spec }: Stored): boolean =>
  spec?.unschedulable === true &&
  ['cordoned-by', 'maintenance-cordon'].some((key) => metadata.annotations?.[`kobe.kunobi.ninja/${key}`] !== undefined)

export const isDaemon = ({ metadata }: Stored): boolean => metadata.ownerReferences?.[0]?.kind === 'DaemonSet'

export const SUSPECTED_BY = 'kobe.kunobi.ninja/suspected-by'

export const isPreempted = ({ status }: Stored): boolean =>
  status.conditions?.some(({ reason }: Stored) => reason === 'PreemptionByScheduler')

export class Course {
  readonly fate: Fate
  /** Holds the nodes that are meant to take the pods: the changed, new or staying ones. */
  readonly targets = new Set<string>()
  /** Holds the targets that have been closed, without power or suspect, or on which a failed operation left a pod unready. */
  readonly faulty = new Set<string>()
  /** These are called when a node shows its change, or joins. A staying node is a target from the start. */
  readonly onTarget: Listener[] = []
  /** These are called when Kobe cordons a Ready node for its turn. */
  readonly onCordon: Listener[] = []
  /** These are called when Kobe asks for a machine to be stopped, upgraded or terminated. The Node shows that only later. */
  readonly onTakeDown: Listener[] = []
  readonly #api: FakeApiServer
  readonly #scenario: Scenario
  /** Holds the apps from which the running operation has evicted a pod, each with the nodes that those pods left. */
  readonly #evictedApps = new Map<string, Set<string>>()
  /** Holds the nodes that Kobe has cordoned for the running batch, also once they are gone. */
  readonly #batch = new Set<string>()
  /** Holds the UIDs of the pods of those apps that got a target as their node afterwards. */
  readonly #moved = new Set<string>()
  /** Holds the apps of which the running operation has deleted a pod in a forced drain. */
  readonly #forced = new Set<string>()
  /** Holds the nodes that Kobe has uncordoned while a target had a fault. */
  readonly #givenBack = new Set<string>()
  #hasTerminated = false

  constructor(api: FakeApiServer, scenario: Scenario) {
    this.#api = api
    this.#scenario = scenario
    this.fate = profileOf(scenario).fate
    const chosen = chosenWorkers(scenario)
    for (const { metadata } of this.fate === 'removed' ? api.all(NODES) : [])
      if (!chosen.includes(metadata.name)) this.targets.add(metadata.name)
    api.listeners.push(({ type, object, old }) => {
      if (type === 'EVICTED' && !isDaemon(object)) this.#left(object, [object.spec.nodeName])
      if (type === 'EVICTED' && api.forced.has(object.metadata.uid)) this.#forced.add(object.metadata.labels?.app)
      if (type === 'ADDED' && object.kind === 'Node' && this.fate !== 'returns') this.#addTarget(object.metadata.name)
      if (type === 'MODIFIED') this.#modified(object, old)
    })
  }

  /** Returns the successors of evicted pods that are on targets. */
  movedPods = (): Stored[] =>
    this.#api.all(PODS).filter(({ metadata }) => this.#moved.has(metadata.uid) && !metadata.deletionTimestamp)

  wasForced = (app: string): boolean => forcesDrains(this.#scenario) && this.#forced.has(app)

  wasGivenBack = (node: string): boolean => this.#givenBack.has(node)

  isMoved = ({ metadata }: Stored): boolean => this.#moved.has(metadata.uid)

  /** Returns true if the node's turn repairs it, because it is dead, or is a target with a fault. */
  isRepair(node: string): boolean {
    if (this.#scenario.ingredients.some(({ dead }) => node === `worker-${dead}`)) return true
    return this.targets.has(node) && (this.faulty.has(node) || !isReady(this.#nodeOf(node) ?? { metadata: {} }))
  }

  /** Returns true if the successor of a pod that left a node of the running batch has no node, and may wait for that batch. */
  hasPodWaitingForBatch(): boolean {
    const waits = ({ metadata, spec }: Stored): boolean =>
      !spec.nodeName && [...(this.#evictedApps.get(metadata.labels?.app) ?? [])].some((node) => this.#batch.has(node))
    return letsPodsWait(this.fate) && this.#api.all(PODS).some(waits)
  }

  /** A run has no provider, so the function that stands in for its command calls this. */
  takesDown(node: string): void {
    for (const listener of this.onTakeDown) listener(node)
  }

  ended(): void {
    for (const pod of this.#api.all(PODS))
      if (!isReady(pod) && this.targets.has(pod.spec.nodeName)) this.faulty.add(pod.spec.nodeName)
    this.#evictedApps.clear()
    this.#moved.clear()
    this.#forced.clear()
    this.#givenBack.clear()
  }

  #nodeOf = (name: string): Stored | undefined => this.#api.all(NODES).find(({ metadata }) => metadata.name === name)

  #left({ metadata: { labels } }: Stored, nodes: Iterable<string>): void {
    this.#evictedApps.set(labels?.app, new Set([...(this.#evictedApps.get(labels?.app) ?? []), ...nodes]))
  }

  #addTarget(node: string): void {
    this.targets.add(node)
    for (const listener of this.onTarget) listener(node)
  }

  #modified(object: Stored, old: Stored): void {
    const { kind, metadata, spec } = object
    if (kind === 'Node') this.#nodeChanged(object, old)
    else if (kind === 'ConfigMap' && metadata.name === 'machines') this.#machinesChanged(object, old)
    else if (kind === 'Pod' && isPreempted(object)) this.#left(object, this.#batch)
    else if (kind === 'Pod' && !old.spec.nodeName && this.targets.has(spec.nodeName))
      if (this.#evictedApps.has(metadata.labels?.app)) this.#moved.add(metadata.uid)
  }

  #nodeChanged(node: Stored, old: Stored): void {
    const { name } = node.metadata
    // A node that an autoscaler adds reports these for the first time, which is no change.
    const before = old.status?.nodeInfo
    const differs = (key: string): boolean => !!before?.[key] && node.status?.nodeInfo?.[key] !== before[key]
    if (this.fate === 'returns' && (differs('bootID') || differs('kubeletVersion'))) this.#addTarget(name)
    if (node.metadata.annotations?.[SUSPECTED_BY] !== undefined) this.faulty.add(name)
    if (isCordonedByKobe(node) && !isCordonedByKobe(old)) this.#cordoned(node)
    if (isCordonedByKobe(old) && !isCordonedByKobe(node) && this.faulty.size > 0) this.#givenBack.add(name)
  }

  #cordoned(node: Stored): void {
    const { name } = node.metadata
    for (const other of this.#batch) if (!isCordonedByKobe(this.#nodeOf(other) ?? {})) this.#batch.delete(other)
    this.#batch.add(name)
    if (isReady(node)) for (const listener of this.onCordon) listener(name)
  }

  #machinesChanged(machines: Stored, old: Stored): void {
    const before = recordsOf(old)
    for (const [name, { node, state, upgradingTo }] of recordsOf(machines)) {
      const ends = (state === 'Stopping' || state === 'Terminating') && before.get(name)?.state !== state
      const isUpgraded = upgradingTo !== undefined && before.get(name)?.upgradingTo === undefined
      if (node !== undefined && !isEndedByAutoscaler(this.#api, node) && (ends || isUpgraded))
        this.#providerIsCalled(node)
    }
  }

  /** Where the first termination decides for all chosen nodes, they all count as going down at that moment. */
  #providerIsCalled(node: string): void {
    const chosen = chosenWorkers(this.#scenario)
    const isForAll = profileOf(this.#scenario).isAllOrNothing && chosen.includes(node)
    if (isForAll && this.#hasTerminated) return
    this.#hasTerminated = true
    for (const one of isForAll ? chosen : [node]) this.takesDown(one)
  }
}
