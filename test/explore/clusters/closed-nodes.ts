/** A change after which a worker is Ready but takes no pods, for good or until an agent has started. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { parseDuration } from '../../../src/api/duration.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { isReady, type Stored } from './api-server.ts'
import {
  type FaultContext,
  type NodeFault,
  namesSuspect,
  onCordon,
  onNodeChanged,
  type Result,
  returnsToService,
} from './node-faults.ts'
import type { Closure } from './scenario.ts'

const TAINTS: Readonly<Record<Closure['by'], { readonly key: string; readonly effect: string }>> = {
  NoSchedule: { key: 'example.com/agent-not-ready', effect: 'NoSchedule' },
  NoExecute: { key: 'example.com/agent-not-ready', effect: 'NoExecute' },
  NetworkUnavailable: { key: 'node.kubernetes.io/network-unavailable', effect: 'NoSchedule' },
  DiskPressure: { key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' },
}

/** Kubernetes taints a node a moment after its condition has changed. Until then, only the condition shows that it is closed. */
const TAINT_LAG_MS = 3_000

export class ClosedNodes implements NodeFault {
  readonly #context: FaultContext
  readonly #closure: Closure
  readonly #closed = new Set<string>()
  /** Holds the time at which each node closed in the running operation. Kobe cannot tell an older taint from one that is meant. */
  readonly #closedAt = new Map<string, number>()
  /** Holds the nodes that the running operation has cordoned, and that have not got the change yet. */
  readonly #unchanged = new Set<string>()
  #isMended = false

  constructor(context: FaultContext, closure: Closure) {
    this.#context = context
    this.#closure = closure
    onNodeChanged(context.api, (node) => this.#changed(node))
    onCordon(context.api, (node) => this.#cordoned(node))
  }

  get mayStop(): boolean {
    return this.#closure.forSeconds === undefined && this.#closed.size > 0
  }

  affects(node: string): boolean {
    return this.#closed.has(node)
  }

  mend(): void {
    this.#isMended = true
    for (const node of this.#closed) this.#open(node)
  }

  ended({ phase, message }: Result): void {
    const { report } = this.#context
    const { by } = this.#closure
    const namesCause = message.includes(TAINTS[by].key) || (this.#isCondition() && message.includes(by))
    for (const [node, since] of this.#closedAt) {
      if (phase === 'Succeeded') report('Untruth', `Succeeded while ${node} is closed by ${by}`)
      else if (this.#hasWaitedFor(since) && !(namesSuspect(message, node) && namesCause))
        report('Untruth', `${node} is closed by ${by}, and is not named as suspect with that cause in: ${message}`)
    }
    this.#closedAt.clear()
    this.#unchanged.clear()
  }

  /** Returns false if something else has ended the operation first, such as a hook, or another node of the same batch. */
  #hasWaitedFor(since: number): boolean {
    const { api, clock } = this.#context
    const timeoutMs = parseDuration(api.all(MANAGED_CLUSTERS)[0].spec.nodeTimeout) ?? 0
    return clock.now() - since >= timeoutMs / 2 && this.#unchanged.size === 0 && api.all(NODES).every(isReady)
  }

  #isCondition = (): boolean => TAINTS[this.#closure.by].effect !== this.#closure.by

  #cordoned(node: string): void {
    this.#unchanged.add(node)
    const closed = [...this.#closedAt.keys()].find((other) => other !== node)
    if (closed !== undefined)
      this.#context.report('Harm', `${node} is cordoned while ${closed} is closed by ${this.#closure.by}`)
  }

  #changed(node: string): void {
    const { clock, scenario } = this.#context
    this.#unchanged.delete(node)
    if (this.#isMended || this.#closed.has(node) || !returnsToService(scenario, node)) return
    this.#closed.add(node)
    this.#closedAt.set(node, clock.now())
    // A timer would fire only after Kobe has acted on the change, and a write from here would reach other listeners out of order.
    queueMicrotask(() => this.#close(node))
    const { forSeconds } = this.#closure
    if (forSeconds !== undefined) clock.setTimer(forSeconds * 1000, () => this.#open(node))
  }

  #close(node: string): void {
    const taint = (): void => this.#setTaint(node, this.#closed.has(node))
    this.#setCondition(node, true)
    if (this.#isCondition()) this.#context.clock.setTimer(TAINT_LAG_MS, taint)
    else taint()
  }

  #open(node: string): void {
    this.#closed.delete(node)
    this.#closedAt.delete(node)
    this.#setCondition(node, false)
    this.#setTaint(node, false)
  }

  #setTaint(name: string, isSet: boolean): void {
    const { api } = this.#context
    const taint = TAINTS[this.#closure.by]
    const others = (api.get(NODES, { name }).spec?.taints ?? []).filter(({ key }: Stored) => key !== taint.key)
    api.patch(NODES, { name }, { spec: { taints: isSet ? [...others, taint] : others } })
  }

  #setCondition(name: string, isSet: boolean): void {
    if (!this.#isCondition()) return
    const { api } = this.#context
    const { by: type } = this.#closure
    // The simulated kubelet would reset a pressure condition that it does not report itself.
    if (type === 'DiskPressure')
      api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.diskPressure]: String(isSet) } } })
    const others = api.get(NODES, { name }).status.conditions.filter((one: Stored) => one.type !== type)
    const conditions = [...others, { type, status: isSet ? 'True' : 'False' }]
    api.patch(NODES, { name }, { status: { conditions } }, { subresource: 'status' })
  }
}
