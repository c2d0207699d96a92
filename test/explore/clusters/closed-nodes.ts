/** A change after which a target is Ready but takes no pods, for good or until an agent has started. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { isReady, type Stored } from './api-server.ts'
import { isDaemon } from './course.ts'
import { isAutoscaled } from './full-nodes.ts'
import { type FaultContext, type NodeFault, names, nodeTimeoutMs, type Result, takesPods } from './node-faults.ts'
import { appsOf, type Closure } from './scenario.ts'

const GPU = 'nvidia.com/gpu'

const TAINTS: Readonly<Record<Exclude<Closure['by'], 'Gpus'>, { readonly key: string; readonly effect: string }>> = {
  NoSchedule: { key: 'example.com/agent-not-ready', effect: 'NoSchedule' },
  NoExecute: { key: 'example.com/agent-not-ready', effect: 'NoExecute' },
  NetworkUnavailable: { key: 'node.kubernetes.io/network-unavailable', effect: 'NoSchedule' },
  DiskPressure: { key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' },
  Cordon: { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' },
}

/** Kubernetes taints a node a moment after its condition has changed. Until then, only the condition shows that it is closed. */
const TAINT_LAG_MS = 3_000
/** Kobe may have decided on an eviction this long before it happens. */
const SIGHT_LAG_MS = 2_000

export class ClosedNodes implements NodeFault {
  readonly #context: FaultContext
  readonly #closure: Closure
  readonly #closed = new Set<string>()
  /** Holds the time at which each node closed in the running operation. Kobe cannot tell an older taint from one that is meant. */
  readonly #closedAt = new Map<string, number>()
  /** Holds the nodes that the running operation has cordoned, and that have not got the change or gone yet. */
  readonly #unchanged = new Set<string>()
  /** Holds the staying nodes that closed before they had a moved pod. */
  readonly #unused = new Set<string>()
  #hasClosed = false
  #hasTakenDown = false
  #isMended = false

  constructor(context: FaultContext, closure: Closure) {
    const { api, course } = context
    this.#context = context
    this.#closure = closure
    for (const { metadata } of api.all(NODES)) this.#offerGpus(metadata.name, 4)
    course.onTarget.push((node) => {
      // A node that an autoscaler adds is closed from its start, and so before any moved pod.
      if (isAutoscaled(node)) this.#unused.add(node)
      this.#changed(node)
    })
    api.listeners.push(({ type, object }) => {
      if (type === 'DELETED' && object.kind === 'Node') this.#forget(object.metadata.name)
    })
    if (course.fate === 'removed') this.#watchStayingNodes()
    else course.onCordon.push((node) => this.#cordoned(node))
    if (course.fate !== 'returns') course.onTakeDown.push((node) => this.#unchanged.delete(node))
  }

  /** They close at the first cordon or once a drain is over, because the plan would otherwise see that there is no room. */
  #watchStayingNodes(): void {
    const { api, clock, course } = this.#context
    const close = (): void => {
      if (this.#hasClosed || this.#hasTakenDown) return
      const used = new Set(course.movedPods().map(({ spec }) => spec.nodeName))
      for (const node of course.targets) if (!used.has(node)) this.#unused.add(node)
      for (const node of course.targets) this.#changed(node)
    }
    const drained = new Set<string>()
    const isEmpty = (node: string): boolean =>
      !api.all(PODS).some((pod) => pod.spec.nodeName === node && !isDaemon(pod))
    if (!this.#closure.isLate) course.onCordon.push(close)
    course.onTakeDown.push((node) => this.#goesDown(node))
    api.listeners.push(({ type, object }) => {
      if (type === 'EVICTED') this.#evicted(object)
      if (type === 'EVICTED') drained.add(object.spec.nodeName)
      if (type === 'DELETED' && drained.has(object.spec?.nodeName) && isEmpty(object.spec.nodeName))
        clock.setTimer(2 * SIGHT_LAG_MS, close)
    })
  }

  /** A closure that Kobe could not have seen yet comes after the turn, and then holds the operation only if that is unproven. */
  #goesDown(node: string): void {
    const { clock, report, course, accepts } = this.#context
    this.#hasTakenDown = true
    for (const [closed, since] of this.#closedAt) {
      if (clock.now() - since <= SIGHT_LAG_MS) this.#unused.add(closed)
      else if (!this.#isUnused(closed) && !accepts('repair', course.isRepair(node)))
        report('Harm', `${node} goes down while ${closed}, which has a moved pod, is closed by ${this.#closure.by}`)
    }
  }

  #isUnused = (node: string): boolean => this.#context.accepts('closedBeforeMovedPod', this.#unused.has(node))

  get mayStop(): boolean {
    return this.#closure.forSeconds === undefined && this.#hasClosed && !this.#isMended
  }

  affects(node: string): boolean {
    return this.#closed.has(node)
  }

  mend(): void {
    this.#isMended = true
    for (const node of this.#closed) this.#open(node)
  }

  ended({ phase, message, suspects }: Result): void {
    const { course, report, accepts } = this.#context
    const { by } = this.#closure
    const namesCause =
      message.includes(by === 'Gpus' ? GPU : TAINTS[by].key) || (this.#isCondition() && message.includes(by))
    // A new node that is closed from its start never enters service. It is a failed replacement, and needs no cordon.
    const isBlamed = (node: string): boolean =>
      suspects.includes(node) ||
      (course.fate === 'returns'
        ? accepts('closedWithoutDaemon', names(message, `${node}: not done`) && this.#lacksDaemon(node))
        : course.fate !== 'removed' && names(message, node))
    const isNamed = (node: string): boolean => (by === 'Cordon' ? names(message, node) : isBlamed(node) && namesCause)
    for (const [node, since] of this.#closedAt) {
      if (this.#isUnused(node)) continue
      if (phase === 'Succeeded') report('Untruth', `Succeeded while ${node} is closed by ${by}`)
      else if (!isNamed(node) && !accepts('closedButEndedFirst', !this.#hasWaitedFor(since)))
        report('Untruth', `${node} is closed by ${by}, and is not named as suspect with that cause in: ${message}`)
    }
    this.#closedAt.clear()
    this.#unchanged.clear()
  }

  /** Returns false if something else has ended the operation first, such as a hook, or another node of the same batch. */
  #hasWaitedFor(since: number): boolean {
    const { api, clock } = this.#context
    return clock.now() - since >= nodeTimeoutMs(api) / 2 && this.#unchanged.size === 0 && api.all(NODES).every(isReady)
  }

  #lacksDaemon(node: string): boolean {
    const daemons = this.#context.api.all(PODS).filter((pod) => isDaemon(pod) && isReady(pod))
    const { length } = appsOf(this.#context.scenario).filter(({ kind }) => kind === 'DaemonSet')
    return daemons.filter(({ spec }) => spec.nodeName === node).length < length
  }

  #isCondition = (): boolean => ['NetworkUnavailable', 'DiskPressure'].includes(this.#closure.by)

  #cordoned(node: string): void {
    this.#unchanged.add(node)
    const closed = [...this.#closedAt.keys()].find((other) => other !== node && !this.#isUnused(other))
    if (closed !== undefined)
      this.#context.report('Harm', `${node} is cordoned while ${closed} is closed by ${this.#closure.by}`)
    else this.#context.accepts('earlierClosure', this.#closed.size > Number(this.#closed.has(node)))
  }

  /** If all staying nodes are closed, and so are those that an autoscaler has added, the pod has no place. */
  #evicted(pod: Stored): void {
    const { api, clock, course, report } = this.#context
    const targets = api.all(NODES).filter(({ metadata }) => course.targets.has(metadata.name))
    const since = Math.max(...targets.map(({ metadata }) => this.#closedAt.get(metadata.name) ?? Number.NaN))
    if (isReady(pod) && !isDaemon(pod) && clock.now() - since > TAINT_LAG_MS + SIGHT_LAG_MS)
      report('Harm', `${pod.metadata.name} is evicted while every target is closed by ${this.#closure.by}`)
  }

  #forget(node: string): void {
    this.#closed.delete(node)
    this.#closedAt.delete(node)
  }

  #changed(node: string): void {
    const { clock, scenario } = this.#context
    this.#unchanged.delete(node)
    const isSpared = this.#isMended || !takesPods(scenario, node)
    if (isSpared) queueMicrotask(() => this.#offerGpus(node, 4))
    if (isSpared || this.#closed.has(node)) return
    this.#hasClosed = true
    this.#closed.add(node)
    this.#context.course.faulty.add(node)
    this.#closedAt.set(node, clock.now())
    // A timer would fire only after Kobe has acted on the change, and a write from here would reach other listeners out of order.
    queueMicrotask(() => this.#close(node))
    const { forSeconds } = this.#closure
    if (forSeconds !== undefined) clock.setTimer(forSeconds * 1000, () => this.#open(node))
  }

  #close(node: string): void {
    const taint = (): void => {
      if (this.#closed.has(node)) this.#setTaint(node, true)
    }
    this.#setCondition(node, true)
    if (this.#isCondition()) this.#context.clock.setTimer(TAINT_LAG_MS, taint)
    else taint()
  }

  #open(node: string): void {
    if (!this.#closed.has(node)) return
    this.#forget(node)
    this.#setCondition(node, false)
    this.#setTaint(node, false)
  }

  #setTaint(name: string, isSet: boolean): void {
    const { api } = this.#context
    this.#offerGpus(name, isSet ? 0 : 4)
    if (this.#closure.by === 'Gpus') return
    const taint = TAINTS[this.#closure.by]
    const others = (api.get(NODES, { name }).spec?.taints ?? []).filter(({ key }: Stored) => key !== taint.key)
    const cordon = this.#closure.by === 'Cordon' && { unschedulable: isSet || null }
    api.patch(NODES, { name }, { spec: { taints: isSet ? [...others, taint] : others, ...cordon } })
  }

  #offerGpus(name: string, count: number): void {
    const patch = { status: { allocatable: { [GPU]: `${count}` } } }
    if (this.#closure.by === 'Gpus') this.#context.api.patch(NODES, { name }, patch, { subresource: 'status' })
  }

  #setCondition(name: string, isSet: boolean): void {
    if (!this.#isCondition()) return
    const { api } = this.#context
    const { by: type } = this.#closure
    // The simulated kubelet would reset a pressure condition that it does not report itself.
    if (type === 'DiskPressure')
      api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.diskPressure]: String(isSet) } } })
    const others = (api.get(NODES, { name }).status?.conditions ?? []).filter((one: Stored) => one.type !== type)
    const conditions = [...others, { type, status: isSet ? 'True' : 'False' }]
    api.patch(NODES, { name }, { status: { conditions } }, { subresource: 'status' })
  }
}
