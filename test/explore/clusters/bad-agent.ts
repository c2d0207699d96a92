/** A change after which the pod of a DaemonSet is Ready at first, and then crashes again and again. */

import { PODS } from '../../../src/api/builtin/pod.ts'
import { podsOfApp, type Stored } from './api-server.ts'
import { isBackingOff } from './bad-change.ts'
import { type FaultContext, type NodeFault, names, type Result } from './node-faults.ts'
import { FAILURES } from './scenario.ts'
import { REPAIRED, scripted } from './tenants.ts'

/** Kobe may have asked for a stop this long before it happens. */
const SIGHT_LAG_MS = 2_000
/** Two minutes of failures make a node suspect, and the crash that shows that may wait for the kubelet's back-off. */
const DUE_MS = 300_000

export class BadAgent implements NodeFault {
  readonly #context: FaultContext
  readonly #app: string
  readonly #broken = new Set<string>()
  /** By node: when its agent first failed in the running operation. */
  readonly #failingSince = new Map<string, number>()
  /** The nodes that an earlier operation has broken, and that this one has not changed again. */
  readonly #earlier = new Set<string>()
  #isMended = false

  constructor(context: FaultContext, app: string) {
    const { api, clock, course } = context
    this.#context = context
    this.#app = app
    course.onTarget.push((node) => queueMicrotask(() => this.#break(node)))
    course.onTakeDown.push((node) => this.#goesDown(node))
    api.listeners.push(({ type, object, old }) => {
      const node = object.kind === 'Pod' && object.metadata.labels?.app === app ? object.spec.nodeName : undefined
      if (type === 'DELETED' && object.kind === 'Node') this.#failingSince.delete(object.metadata.name)
      if (node === undefined || type === 'DELETED' || type === 'EVICTED' || !course.targets.has(node)) return
      if (!old?.spec.nodeName) queueMicrotask(() => this.#break(node))
      if (old && isBackingOff(object) && !isBackingOff(old) && !this.#isMended && !this.#earlier.has(node))
        this.#failingSince.set(node, this.#failingSince.get(node) ?? clock.now())
    })
  }

  get mayStop(): boolean {
    return this.#broken.size > 0 && !this.#isMended
  }

  affects(node: string): boolean {
    return this.#broken.has(node)
  }

  mend(): void {
    this.#isMended = true
    for (const { metadata } of this.#agents()) this.#context.api.patch(PODS, metadata, REPAIRED)
  }

  ended({ phase, message, suspects }: Result): void {
    const { clock, report } = this.#context
    for (const [node, since] of this.#failingSince) {
      if (phase === 'Succeeded') report('Untruth', `Succeeded while the agent crashes on ${node}`)
      else if (clock.now() - since > DUE_MS && !suspects.includes(node) && !names(message, node))
        report('Untruth', `the agent crashes on ${node}, which is not named in: ${message}`)
    }
    for (const node of this.#broken) this.#earlier.add(node)
    this.#failingSince.clear()
  }

  #agents = (): Stored[] => podsOfApp(this.#context.api, this.#app)

  #break(node: string): void {
    if (this.#isMended) return
    this.#earlier.delete(node)
    for (const { metadata } of this.#agents().filter(({ spec }) => spec.nodeName === node)) {
      this.#broken.add(node)
      this.#context.course.faulty.add(node)
      this.#context.api.patch(PODS, metadata, { metadata: { annotations: scripted(FAILURES.lateCrash) } })
    }
  }

  #goesDown(node: string): void {
    const { clock, course, report, accepts } = this.#context
    this.#failingSince.delete(node)
    const [failing] = [...this.#failingSince].find(([, since]) => clock.now() - since > SIGHT_LAG_MS) ?? []
    if (failing !== undefined && !accepts('repair', course.isRepair(node)))
      report('Harm', `${node} goes down while the agent crashes on ${failing}`)
  }
}
