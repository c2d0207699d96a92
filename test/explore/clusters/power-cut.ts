/** A target loses power once it is in service. Its provider does not notice, and its Node stays Ready until its Lease has run out. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { hasLostPower, isReady, POWER_CUT, podsOfApp, type Stored } from './api-server.ts'
import { isCordonedByKobe } from './course.ts'
import { type FaultContext, type NodeFault, takesPods } from './node-faults.ts'
import { LEASE_MS } from './node-leases.ts'
import { hasMembers } from './outages.ts'
import { appsOf, type PowerLoss } from './scenario.ts'

/** A node is silent after half of its Lease's duration, and Kobe may act on a reading for five seconds. */
const MAX_LEASE_AGE_MS = LEASE_MS / 2 + 5_000

export class PowerCut implements NodeFault {
  readonly #context: FaultContext
  readonly #cut: PowerLoss
  /** Names the target that the last finished turn has left in service. */
  #lastDone: string | undefined
  /** Names the node that loses power. It is chosen when the batch after its own begins, or when a staying node runs the first moved pod. */
  #victim: string | undefined
  /** Is true until the victim's batch is no longer the last one that has finished. */
  #isOfLastBatch = false
  #isOver = false

  constructor(context: FaultContext, cut: PowerLoss) {
    const { api, course } = context
    this.#context = context
    this.#cut = cut
    // Where the successor joins first, a turn ends when the old machine goes.
    const turnEnds = course.fate === 'replaced after' ? course.onTakeDown : course.onTarget
    course.onTakeDown.push((node) => this.#judge(`${node} goes down`, node, this.#isOfLastBatch))
    turnEnds.push((node) => this.#turnEnded(course.fate === 'returns' ? node : [...course.targets].at(-1)))
    course.onCordon.push((node) => this.#cordoned(node))
    api.listeners.push(({ type, object }) => {
      if (type === 'EVICTED') this.#evicted(object)
      else if (course.fate === 'removed' && course.isMoved(object) && isReady(object))
        this.#choose(object.spec.nodeName)
    })
  }

  get mayStop(): boolean {
    return this.#darkNode() !== undefined
  }

  affects(node: string): boolean {
    return node === this.#victim
  }

  ended(): void {
    this.#lastDone = undefined
    this.#isOfLastBatch = false
  }

  mend(): void {
    this.#isOver = true
    const name = this.#darkNode()?.metadata.name
    if (name !== undefined) this.#annotate(name, { [NODE_ANNOTATIONS.power]: 'on', [POWER_CUT]: null })
  }

  #darkNode = (): Stored | undefined => this.#context.api.all(NODES).find(hasLostPower)

  #annotate(name: string, annotations: object): void {
    const { api } = this.#context
    // An autoscaler may have removed the node meanwhile.
    if (api.all(NODES).some(({ metadata }) => metadata.name === name))
      api.patch(NODES, { name }, { metadata: { annotations } })
  }

  #turnEnded(target: string | undefined): void {
    const { clock, course } = this.#context
    this.#lastDone = target
    this.#isOfLastBatch = false
    // A repeat may start the node again. When it is stopped after that, it has not lost power.
    if (course.fate === 'returns' && target !== undefined && target === this.#victim)
      clock.setTimer(0, () => this.#annotate(target, { [POWER_CUT]: null }))
  }

  #cordoned(node: string): void {
    const { api, scenario } = this.#context
    const victim = this.#lastDone
    if (this.#victim !== undefined || victim === undefined || victim === node) return
    if (!takesPods(scenario, victim) || api.all(NODES).filter(isCordonedByKobe).length > 1) return
    this.#isOfLastBatch = true
    this.#choose(victim)
  }

  #choose(victim: string): void {
    if (this.#victim !== undefined) return
    this.#victim = victim
    this.#context.clock.setTimer(this.#cut.afterSeconds * 1000, () => this.#cutPower(victim))
  }

  /** Returns true if the victim is a staying node that runs the only moved pod, so that a proof could only rest on it. */
  #holdsTrial(): boolean {
    const { course } = this.#context
    const moved = course.fate === 'removed' ? course.movedPods() : []
    return moved.length === 1 && moved[0].spec.nodeName === this.#victim
  }

  #cutPower(name: string): void {
    if (this.#isOver) return
    const { api, clock } = this.#context
    const { forSeconds } = this.#cut
    this.#context.course.faulty.add(name)
    this.#annotate(name, { [NODE_ANNOTATIONS.power]: 'off', [POWER_CUT]: 'true' })
    clock.setTimer(api.leases.renewedAt(name) + LEASE_MS - clock.now(), () => this.#markUnreachable())
    if (forSeconds !== undefined) clock.setTimer(forSeconds * 1000, () => this.mend())
  }

  /** The simulated node controller has a longer grace period, which suits the jumps of the clock. It still taints the node and marks its pods. */
  #markUnreachable(): void {
    const { api, clock } = this.#context
    const node = this.#darkNode()
    if (node === undefined) return
    const unknown = { status: 'Unknown', reason: 'NodeStatusUnknown', lastTransitionTime: formatTimestamp(clock.now()) }
    const conditions = node.status.conditions.map((condition: Stored) => ({ ...condition, ...unknown }))
    api.patch(NODES, node.metadata, { status: { conditions } }, { subresource: 'status' })
  }

  #evicted({ metadata, spec }: Stored): void {
    const { api, scenario } = this.#context
    const app = appsOf(scenario).find(({ name }) => name === metadata.labels?.app)
    const members = app !== undefined && hasMembers(app) ? podsOfApp(api, app.name).filter(isReady) : []
    const holdsMember = members.some((pod) => pod.spec.nodeName === this.#victim)
    this.#judge(`${metadata.name} is evicted`, spec.nodeName, this.#isOfLastBatch || holdsMember)
  }

  /** Once the Node is not Ready, the observer's other rules apply. */
  #judge(what: string, node: string, reliesOnVictim: boolean): void {
    const { api, clock, report } = this.#context
    const dark = this.#darkNode()
    if (dark === undefined || !isReady(dark) || node === dark.metadata.name) return
    if (!reliesOnVictim && !this.#holdsTrial()) return
    const ageMs = clock.now() - api.leases.renewedAt(dark.metadata.name)
    if (ageMs > MAX_LEASE_AGE_MS)
      report('Harm', `${what} while the Lease of ${dark.metadata.name} is ${Math.ceil(ageMs / 1000)} s old`)
  }
}
