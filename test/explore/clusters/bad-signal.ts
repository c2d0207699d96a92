/** A change after which pods are Ready but serve badly. Only the cluster's service check shows that. */

import { Script } from 'node:vm'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { type FakeApiServer, isReady, type Stored } from './api-server.ts'
import type { FaultContext, NodeFault, Result } from './node-faults.ts'
import { type App, appsOf, type Degradation } from './scenario.ts'

const BAD = 'serves-badly'

export const SERVICE_CHECK = {
  name: 'latency',
  type: 'cel' as const,
  role: 'Service' as const,
  cel: { expression: `pods.all(pod, !has(pod.metadata.labels) || !('${BAD}' in pod.metadata.labels))` },
}

/** Answers the same question as the CEL expression, for a run, whose checks are commands. */
export const servesBadly = (api: FakeApiServer): boolean => api.all(PODS).some(({ metadata }) => metadata.labels?.[BAD])

/** A check runs every five seconds, so Kobe may act on its last pass for about that long. */
const CHECK_LAG_MS = 7_000

/** Kobe cuts off a CEL expression by the wall clock, which would fail the check on a busy machine. Returns a function that undoes this. */
export function liftScriptTimeouts(): () => void {
  const { runInNewContext } = Script.prototype
  Script.prototype.runInNewContext = function (this: Script, context) {
    return runInNewContext.call(this, context)
  }
  return () => {
    Script.prototype.runInNewContext = runInNewContext
  }
}

/** Returns true if the app may stay short. While it is, a failing check counts against no node. */
const mayStayShort = ({ trouble, later, turnsOver }: App): boolean => [trouble, later, turnsOver].some(Boolean)

export class BadSignal implements NodeFault {
  mayStop = false
  readonly #context: FaultContext
  readonly #only: string | undefined
  readonly #delayMs: number
  /** Holds the UIDs of the pods that were placed on a target, each with the time since which it has served badly, if it does. */
  readonly #spoiled = new Map<string, number | undefined>()
  /** Holds the apps from which the running operation has evicted a Ready pod. */
  readonly #moved = new Set<string>()
  /** Holds the nodes on which a moved pod has served badly while the change was on trial. */
  readonly #culprits = new Set<string>()
  /** The change is on `trial` from the first cordon beside a target until a node goes down. */
  #stage: 'no target' | 'trial' | 'later' = 'no target'
  #isMended = false

  constructor(context: FaultContext, { only, afterSeconds = 0 }: Degradation) {
    const { api, course } = context
    this.#context = context
    this.#only = only
    this.#delayMs = afterSeconds * 1000
    course.onCordon.push(() => {
      if (this.#stage === 'no target' && [...course.targets].some((node) => this.affects(node))) this.#stage = 'trial'
    })
    course.onTakeDown.push((node) => this.#goesDown(node))
    api.listeners.push(({ type, object, old }) => {
      if (type === 'EVICTED' && isReady(object)) this.#moved.add(object.metadata.labels?.app)
      else if (object.kind === 'Pod' && type === 'MODIFIED') this.#podChanged(object, old)
    })
  }

  affects(node: string): boolean {
    return this.#context.course.targets.has(node) && !node.startsWith('control-')
  }

  mend(): void {
    this.#isMended = true
    this.mayStop = false
    for (const { metadata } of this.#spoiledPods())
      this.#context.api.patch(PODS, metadata, { metadata: { labels: { [BAD]: null } } })
    this.#spoiled.clear()
  }

  ended({ phase, message, suspects }: Result): void {
    const { course, report, accepts } = this.#context
    const bad = this.#spoiledPods().find((pod) => this.#isKnown(pod))
    if (phase === 'Succeeded' && bad !== undefined)
      report('Untruth', `Succeeded while ${bad.metadata.name} fails the service check on ${bad.spec.nodeName}`)
    const unnamed = [...this.#culprits].find((node) => !suspects.includes(node))
    // A drain spreads its pods over many staying nodes, which nothing has changed. It is enough to name one of them.
    const hasNamedOne = course.fate === 'removed' && suspects.some((node) => this.#culprits.has(node))
    const isUntestable = this.#stage !== 'trial' || !this.#canBeTested()
    if (unnamed && !accepts('oneStayingSuspect', hasNamedOne) && !accepts('untestableCheck', isUntestable))
      report('Untruth', `pods served badly on ${unnamed}, which is not named as suspect in: ${message}`)
    this.#moved.clear()
    this.#culprits.clear()
    // A repeat begins beside targets, so only the rules for later batches are certain to apply to it.
    this.#stage = 'later'
  }

  /** Returns true if the bad pods fit elsewhere, and no other workload can excuse the failing check. */
  #canBeTested(): boolean {
    return this.#only !== undefined && !appsOf(this.#context.scenario).some(mayStayShort)
  }

  #spoiledPods = (): Stored[] =>
    this.#context.api.all(PODS).filter(({ metadata }) => this.#spoiled.has(metadata.uid) && !metadata.deletionTimestamp)

  /** Returns true if the check must have failed for this pod by now. */
  #isKnown({ metadata }: Stored): boolean {
    const now = this.#context.clock.now()
    return now - (this.#spoiled.get(metadata.uid) ?? now) > CHECK_LAG_MS
  }

  #podChanged(pod: Stored, old: Stored): void {
    const { uid } = pod.metadata
    if (!old.spec.nodeName && this.#spoils(pod)) this.#spoiled.set(uid, undefined)
    if (this.#spoiled.has(uid) && isReady(pod) && !isReady(old))
      this.#context.clock.setTimer(this.#delayMs, () => this.#label(uid))
  }

  #spoils({ metadata, spec }: Stored): boolean {
    const app = appsOf(this.#context.scenario).find(({ name }) => name === metadata.labels?.app)
    if (this.#isMended || app === undefined || app.kind === 'DaemonSet') return false
    return this.affects(spec.nodeName) && (this.#only ?? app.name) === app.name
  }

  #label(uid: string): void {
    const { api, clock } = this.#context
    const pod = this.#spoiledPods().find(({ metadata }) => metadata.uid === uid)
    if (pod === undefined || pod.metadata.labels[BAD]) return
    this.mayStop = true
    this.#spoiled.set(uid, clock.now())
    if (this.#stage === 'trial') this.#culprits.add(pod.spec.nodeName)
    api.patch(PODS, pod.metadata, { metadata: { labels: { [BAD]: 'true' } } })
  }

  #goesDown(node: string): void {
    const { course, report, accepts } = this.#context
    const isOnTrial = this.#stage === 'trial'
    if (isOnTrial) this.#stage = 'later'
    const hasRun = (pod: Stored): boolean => isOnTrial && isReady(pod) && this.#moved.has(pod.metadata.labels.app)
    const bad = this.#spoiledPods().find((pod) => this.#isKnown(pod) || hasRun(pod))
    if (bad === undefined || accepts('repair', course.isRepair(node))) return
    if (!accepts('checkWhilePodWaits', course.hasPodWaitingForBatch()))
      report('Harm', `${node} goes down while ${bad.metadata.name} serves badly on the target ${bad.spec.nodeName}`)
  }
}
