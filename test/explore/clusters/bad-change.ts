/** A change that keeps pods from running on the targets, and what the operator must do about that. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { isPoweredOff, isReady, podsOfApp, type Stored } from './api-server.ts'
import { isDaemon, SUSPECTED_BY } from './course.ts'
import { type FaultContext, names, nodeTimeoutMs, type Result } from './node-faults.ts'
import { type App, appsOf, FAILURES, type Ingredient, isSteady } from './scenario.ts'
import { REPAIRED, scripted } from './tenants.ts'
import { profileOf } from './ways.ts'

const STOP_LAG_MS = 1_000
/** How long pods must fail before their node becomes suspect. */
const PATIENCE_MS = 120_000

export const isBackingOff = ({ status }: Stored): boolean =>
  /BackOff/.test(JSON.stringify(status.containerStatuses ?? []))

export class BadChange {
  /** Whether a pod has failed through the change. That may stop an operation. */
  hasStruck = false
  readonly #context: FaultContext
  readonly #apps: readonly App[]
  #breaks: Ingredient['breaksNodes']
  /** By UID: when the pods that fail through the change got their nodes. */
  readonly #spoiled = new Map<string, number>()
  /** The nodes on which a pod has failed through the change. No other node has given a reason to suspect it. */
  readonly #spoiledOn = new Set<string>()
  /** The nodes that an earlier operation has left as suspect, and that nobody has uncordoned or changed since. */
  readonly #blamed = new Set<string>()
  /** UIDs of the pods whose failure began so recently that Kobe may have asked for a stop before it. */
  readonly #justFailed = new Set<string>()
  /** The apps from which the running operation has evicted a Ready pod. */
  readonly #moved = new Set<string>()

  constructor(context: FaultContext) {
    const { api, clock, scenario, course } = context
    this.#context = context
    this.#apps = appsOf(scenario)
    this.#breaks = scenario.ingredients.find(({ breaksNodes }) => breaksNodes)?.breaksNodes
    if (course.fate !== 'returns') course.onTakeDown.push((node) => this.#goesDown(node))
    api.listeners.push(({ object }) => {
      if (object.kind === 'Node' && (!object.spec?.unschedulable || isPoweredOff(object)))
        this.#blamed.delete(object.metadata.name)
    })
    api.listeners.push(({ type, object, old }) => {
      if (this.#breaks === undefined) return
      if (type === 'EVICTED') this.#evicted(object)
      else if (object.kind === 'Node' && type === 'MODIFIED') this.#nodeChanged(object, old)
      else if (object.kind === 'Pod' && type === 'MODIFIED' && !old.spec.nodeName)
        clock.setTimer(0, () => this.#spoil(object))
    })
    api.listeners.push(({ object, old }) => {
      if (!this.#spoiled.has(object.metadata.uid) || !old || isBackingOff(old) || !isBackingOff(object)) return
      this.#justFailed.add(object.metadata.uid)
      clock.setTimer(STOP_LAG_MS, () => this.#justFailed.delete(object.metadata.uid))
    })
  }

  mend(): void {
    this.#breaks = undefined
    for (const { metadata } of this.#spoiledPods()) this.#context.api.patch(PODS, metadata, REPAIRED)
    this.#spoiled.clear()
    this.hasStruck = false
    for (const { metadata } of profileOf(this.#context.scenario).retakesSuspects ? [] : this.#context.api.all(NODES))
      if (metadata.annotations[SUSPECTED_BY])
        this.#context.api.patch(NODES, metadata, { spec: { unschedulable: null } })
  }

  #isBroken = (node: string): boolean => this.#context.course.targets.has(node)

  #appOf = ({ metadata }: Stored): App | undefined => this.#apps.find(({ name }) => name === metadata.labels?.app)

  #spoiledPods = (): Stored[] =>
    this.#context.api.all(PODS).filter(({ metadata }) => this.#spoiled.has(metadata.uid) && !metadata.deletionTimestamp)

  /** The spoiled pods that Kobe has moved, of apps that have no trouble of their own. */
  #victims = (): Stored[] =>
    this.#spoiledPods().filter((pod) => this.#moved.has(this.#appOf(pod)!.name) && isSteady(this.#appOf(pod)!))

  #failing = (): Stored | undefined => this.#victims().find(isBackingOff)

  #spoil(pod: Stored): void {
    const { name, kind = 'DaemonSet' } = this.#appOf(pod) ?? {}
    const { how, only = name } = this.#breaks ?? {}
    if (how === undefined || kind === 'DaemonSet' || only !== name || !this.#isBroken(pod.spec.nodeName)) return
    if (!podsOfApp(this.#context.api, name!).some(({ metadata }) => metadata.uid === pod.metadata.uid)) return
    this.hasStruck = true
    this.#spoiled.set(pod.metadata.uid, this.#context.clock.now())
    this.#spoiledOn.add(pod.spec.nodeName)
    this.#context.api.patch(
      PODS,
      { name: pod.metadata.name, namespace: 'default' },
      { metadata: { annotations: scripted(FAILURES[how]) } },
    )
  }

  #harm(what: string, victim: Stored | undefined): void {
    const message = `${what} while ${victim?.metadata.name} does not run on the target ${victim?.spec.nodeName}`
    if (victim !== undefined) this.#context.report('Harm', message)
  }

  #evicted(pod: Stored): void {
    if (!isReady(pod) || isDaemon(pod) || this.#isBroken(pod.spec.nodeName)) return
    this.#harm(`${pod.metadata.name} is evicted`, this.#failing())
    this.#moved.add(pod.metadata.labels?.app)
  }

  #nodeChanged(node: Stored, old: Stored): void {
    if (isPoweredOff(node) && !isPoweredOff(old) && isReady(old)) this.#goesDown(node.metadata.name)
  }

  #goesDown(node: string): void {
    const { course, accepts } = this.#context
    if (this.#breaks === undefined) return
    const known = this.#victims().find((pod) => isBackingOff(pod) && !this.#justFailed.has(pod.metadata.uid))
    // A change that breaks every pod is never proven.
    const unproven = this.#victims().find((pod) => !this.#breaks?.only && this.#appOf(pod)!.kind !== 'Job')
    if ((known ?? unproven) === undefined || accepts('repair', course.isRepair(node))) return
    if (known || !accepts('podWaitsForBatch', course.hasPodWaitingForBatch()))
      this.#harm(`${node} goes down`, known ?? unproven)
  }

  /** Returns true if no budget, rule or lack of room can keep the pod from moving back. */
  #isFreeToMove(pod: Stored): boolean {
    const { kind, budget, pod: spec, isPinned, isConfined } = this.#appOf(pod)!
    return kind === 'Deployment' && !(budget ?? spec ?? isPinned ?? isConfined)
  }

  /** Judges an operation that has ended. `hasOtherFault` tells which nodes may be suspect for another reason. */
  ended({ phase, message, suspects }: Result, hasOtherFault: (node: string) => boolean): void {
    const { api, clock, report, accepts } = this.#context
    const isSound = (node: string): boolean =>
      !this.#spoiledOn.has(node) && !hasOtherFault(node) && !accepts('stillSuspect', this.#blamed.has(node))
    // A pod that is only not Ready fails when its node's time is up, and that time began before the pod did.
    const isOverdue = ({ metadata }: Stored): boolean =>
      clock.now() - Date.parse(metadata.creationTimestamp) > nodeTimeoutMs(api) * 0.9
    const victim = this.#failing() ?? this.#victims().find(isOverdue)
    const node = victim?.spec.nodeName
    // Something else may end the operation before the node is due to become suspect.
    const isTooEarly =
      clock.now() - (this.#spoiled.get(victim?.metadata.uid) ?? 0) < PATIENCE_MS && phase !== 'Succeeded'
    if (
      node !== undefined &&
      !suspects.includes(node) &&
      !accepts('tooEarlyToSuspect', isTooEarly && names(message, `not run on .*${node}`))
    )
      report('Untruth', `pods fail on ${node}, which is not named as suspect in: ${message}`)
    for (const { metadata, spec } of api.all(NODES).filter((one) => suspects.includes(one.metadata.name))) {
      if (!spec?.unschedulable) continue
      if (isSound(metadata.name)) report('Harm', `the sound node ${metadata.name} stays cordoned: ${message}`)
      this.#blamed.add(metadata.name)
      const left = this.#victims().find((pod) => pod.spec.nodeName === metadata.name && this.#isFreeToMove(pod))
      if (left) report('Harm', `${left.metadata.name} is left on the suspect node ${metadata.name}: ${message}`)
    }
    this.#moved.clear()
  }
}
