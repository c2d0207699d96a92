/**
 * The drains of one operation. Pods and budgets come from the watch caches; the pods of a node are listed only right before it goes
 * down. An operator that takes over starts with no memory of past evictions, and with the same deadlines.
 */

import { hasProgressed } from '../../core/drain/memory.ts'
import type { DrainObserved, DrainPlan, EvictionAnswer } from '../../core/drain/model.ts'
import { planDrain } from '../../core/drain/plan-drain.ts'
import { evictedClaims, unservedClaims } from '../../core/drain/successors.ts'
import { drainPolicyOf } from '../../core/nodes/limits/drain-policy.ts'
import type { ClusterNode, NodesObserved } from '../../core/nodes/model.ts'
import { successorWait } from '../../core/nodes/run/drain-overrides.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { momentOf, runFacts } from '../../core/nodes/state/run-facts.ts'
import { BY_NODE } from '../cluster/session-caches.ts'
import type { ClusterSession } from '../cluster/sessions.ts'
import type { ControllerDeps } from '../deps.ts'
import { drainPass, EMPTY_MEMORY, listPodsOn, namesOf } from './drain/drain-pass.ts'
import { AttachedVolumes } from './drain/volumes.ts'

type DrainNode = Extract<NodeAction, { kind: 'DrainNode' }>

interface NodeDrain extends Pick<DrainObserved, 'startedAt' | 'operationDeadline' | 'memory' | 'history'> {
  readonly overrides: DrainNode['overrides']
  /** Claims of the pods that it has evicted. */
  readonly evicted: readonly string[]
  /** An operator that takes over cannot know of earlier progress, and counts its own start. */
  readonly progressAt: number
}

interface DrainContext extends NodesObserved {
  readonly session: ClusterSession
}

export class Drains {
  readonly #deps: ControllerDeps
  readonly #drains = new Map<string, NodeDrain>()
  /** From the last observation. */
  readonly #plans = new Map<string, DrainPlan>()
  #volumes = new AttachedVolumes()
  #volumesReadAt = 0

  constructor(deps: ControllerDeps) {
    this.#deps = deps
  }

  /** Time until a pass over this drain has something to send. */
  waitMs(node: string): number | undefined {
    const plan = this.#plans.get(node)
    return plan?.actions.length === 0 ? plan.requeueAfterMs : 0
  }

  forget(node: string): void {
    this.#drains.delete(node)
    this.#plans.delete(node)
    if (this.#drains.size === 0) this.#volumes = new AttachedVolumes()
  }

  /** The members with the state of their drains. Pods and volumes of the nodes in `fresh` are read from the API server. */
  async observe(context: DrainContext, fresh: ReadonlySet<string>): Promise<readonly ClusterNode[]> {
    const batch = batchNodes(context)
    for (const node of this.#drains.keys()) if (!batch.has(node)) this.forget(node)
    if (this.#drains.size === 0) return context.members
    if (fresh.size > 0 || this.#awaitsDetach(context)) await this.#readVolumes(context)
    const listed = new Map(
      await Promise.all(
        [...fresh].map(async (node) => [node, await listPodsOn(context.session.client, node)] as const),
      ),
    )
    for (const observed of this.#observed(context)) {
      const { name } = observed.node
      this.#plans.set(name, planDrain({ ...observed, pods: listed.get(name) ?? observed.pods }, this.#deps.clock.now()))
    }
    return context.members.map((member) => {
      const drain = this.#plans.get(member.name)
      return drain === undefined ? member : { ...member, drain }
    })
  }

  /** One pass over each of these drains. */
  async run(context: DrainContext, actions: readonly DrainNode[]): Promise<void> {
    const starting = actions.filter(({ node }) => !this.#drains.has(node))
    if (starting.length > 0) await this.#readVolumes(context)
    for (const { node, startedAt, deadline, overrides } of starting)
      this.#drains.set(node, {
        startedAt,
        operationDeadline: deadline,
        memory: EMPTY_MEMORY,
        overrides,
        evicted: [],
        progressAt: this.#deps.clock.now(),
      })
    const { clock, jitter: random, meter } = this.#deps
    const onAnswer = (answer: EvictionAnswer['answer']): void => meter.evicted(context.cluster.metadata.name, answer)
    const deps = { client: context.session.client, now: () => clock.now(), random, onAnswer }
    const due = new Set(actions.map(({ node }) => node))
    const passes = this.#observed(context)
      .filter(({ node }) => due.has(node.name))
      .map(async (observed) => {
        const { memory, history } = await drainPass(deps, observed)
        const { node, startedAt, operationDeadline, overrides } = observed
        const evicted = [...observed.evicted, ...evictedClaims({ ...observed, memory })]
        const progressAt = hasProgressed(observed.memory, memory) ? clock.now() : observed.progressAt
        this.#drains.set(node.name, { startedAt, operationDeadline, memory, history, overrides, evicted, progressAt })
      })
    await Promise.all(passes)
  }

  #observed(context: DrainContext): (DrainObserved & NodeDrain)[] {
    const { cluster, session, members } = context
    const lock = lockOf(cluster)
    const restartedAt = momentOf(lock?.batch?.drainStartedAt, 0)
    const shared = {
      successorWait: lock && successorWait(runFacts(context, lock, this.#deps.clock.now())),
      budgets: session.budgets.snapshot(),
      daemonSets: namesOf(session.daemonSets.list()),
    }
    return members.flatMap(({ name, node, machine }) => {
      const drain = this.#drains.get(name)
      if (drain === undefined || node === undefined) return []
      return {
        ...shared,
        ...drain,
        startedAt: Math.max(drain.startedAt, restartedAt),
        policy: { ...drainPolicyOf(cluster), ...drain.overrides },
        unservedClaims: drain.evicted.length === 0 ? [] : unservedClaims(drain.evicted, session.pods.snapshot()),
        node: { name, reachable: node.ready, machineOff: machine?.state === 'Stopped' },
        pods: session.pods.byIndex(BY_NODE, name),
        attachedClaims: this.#volumes.claimsOn(name),
      }
    })
  }

  /** Volumes are not watched: they are polled only while a drain waits for one to detach. */
  #awaitsDetach({ cluster }: DrainContext): boolean {
    if (this.#deps.clock.monotonic() - this.#volumesReadAt < drainPolicyOf(cluster).retryIntervalMs) return false
    return [...this.#plans.values()].some(({ blockers }) => blockers.some(({ cause }) => cause === 'VolumeAttached'))
  }

  async #readVolumes(context: DrainContext): Promise<void> {
    await this.#volumes.refresh(context.session.client, batchNodes(context))
    this.#volumesReadAt = this.#deps.clock.monotonic()
  }
}

const batchNodes = ({ cluster }: DrainContext): ReadonlySet<string> =>
  new Set(lockOf(cluster)?.batch?.nodes.map(({ name }) => name))
