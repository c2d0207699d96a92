/**
 * Runs the drains of one operation. Pods and budgets come from the informer caches, and a node's pods are listed from
 * the API server only right before it goes down. A new leader keeps the same deadlines, but has no memory of earlier
 * evictions.
 */

import { hasProgressed } from '../../core/drain/memory.ts'
import type { DrainObserved, DrainPlan, EvictionAnswer } from '../../core/drain/model.ts'
import { planDrain } from '../../core/drain/plan-drain.ts'
import type { PodRef } from '../../core/drain/pod.ts'
import { claimsHolding, unservedClaims } from '../../core/drain/successors.ts'
import { podsReliedOn } from '../../core/nodes/availability/index.ts'
import { staysThroughRollback } from '../../core/nodes/availability/records/damage.ts'
import { recordedAsForced } from '../../core/nodes/availability/records/forced-pods.ts'
import { drainPolicyOf } from '../../core/nodes/limits/drain-policy.ts'
import type { ClusterNode, NodesObserved } from '../../core/nodes/model.ts'
import { successorWait } from '../../core/nodes/run/drain-overrides.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { deadlineOf, isForced, momentOf, runFacts } from '../../core/nodes/state/run-facts.ts'
import { BY_NODE, podsToPlanWith } from '../cluster/session-caches.ts'
import type { ClusterSession } from '../cluster/sessions.ts'
import type { ControllerDeps } from '../deps.ts'
import { confirmView } from './confirm-view.ts'
import { drainPass, EMPTY_MEMORY, listPodsOn, namesOf } from './drain/drain-pass.ts'
import { endPod } from './drain/evict.ts'
import { AttachedVolumes } from './drain/volumes.ts'

type DrainNode = Extract<NodeAction, { kind: 'DrainNode' }>

interface NodeDrain extends Pick<DrainObserved, 'startedAt' | 'operationDeadline' | 'memory' | 'history'> {
  readonly overrides: DrainNode['overrides']
  /**
   * The time at which the drain last made progress. A new leader cannot know of earlier progress, so it starts with the
   * time at which it took over the drain.
   */
  readonly progressAt: number
}

/** The answers that a retry within seconds would not change. */
const REFUSALS: ReadonlySet<EvictionAnswer['answer']> = new Set(['Budget', 'Forbidden', 'Denied'])

interface DrainContext extends NodesObserved {
  readonly session: ClusterSession
}

export class Drains {
  readonly #deps: ControllerDeps
  readonly #drains = new Map<string, NodeDrain>()
  /** The drain plan of each node as of the last call of `observe`, by node name. */
  readonly #plans = new Map<string, DrainPlan>()
  /** The monotonic time at which the eviction of a pod outside the batch may be tried again, by pod UID. */
  readonly #retries = new Map<string, number>()
  readonly #refused = new Map<string, string>()
  #volumes = new AttachedVolumes()
  #volumesReadAt = 0

  constructor(deps: ControllerDeps) {
    this.#deps = deps
  }

  /** Returns the time until this node's drain has another request to send. */
  waitMs(node: string): number | undefined {
    const plan = this.#plans.get(node)
    return plan?.actions.length === 0 ? plan.requeueAfterMs : 0
  }

  /** Returns the time until this pod's eviction may be sent. */
  evictionWaitMs({ uid }: PodRef): number {
    return Math.max(0, (this.#retries.get(uid) ?? 0) - this.#deps.clock.monotonic())
  }

  /** Evicts one pod outside of a drain. A refused eviction is not retried here; the planner requests it again if it is still needed. */
  async evict(context: DrainContext, pod: PodRef): Promise<void> {
    const { cluster, session } = context
    const { clock, meter, log } = this.#deps
    this.#retries.set(pod.uid, clock.monotonic() + drainPolicyOf(context).retryIntervalMs)
    const { answer, message } = await endPod(session.client, { kind: 'Evict', pod })
    meter.evicted(cluster.metadata.name, answer)
    const name = `${pod.namespace}/${pod.name}`
    if (REFUSALS.has(answer)) this.#refused.set(pod.uid, `${name} (${message || answer})`)
    log.info({ Pod: name, answer, message }, 'asked to evict a pod outside of a drain')
  }

  /** Returns the pods for which `evict` got a refusal, by UID. */
  refusedEvictions(): ReadonlyMap<string, string> {
    return new Map(this.#refused)
  }

  /**
   * Reports whether the cache is current for the pods that must stay Ready during these drains, and for the pods that
   * test a changed node.
   * @throws KubeError if a pod cannot be read
   */
  confirm(context: DrainContext, drains: readonly DrainObserved[] = []): Promise<boolean> {
    const { clock } = this.#deps
    return confirmView(context.session, clock, () => {
      const lock = lockOf(context.cluster)
      const evicted = drains.flatMap((one) => planDrain(one, clock.now()).actions).map(({ pod }) => pod.uid)
      return lock === undefined ? [] : podsReliedOn(runFacts(context, lock, clock.now()), new Set(evicted))
    })
  }

  forget(node: string): void {
    this.#drains.delete(node)
    this.#plans.delete(node)
    if (this.#drains.size === 0) this.#volumes = new AttachedVolumes()
  }

  /**
   * Returns the cluster's nodes, each with its drain plan if it is being drained. The pods and volumes of the nodes in
   * `fresh` are read from the API server.
   */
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
    for (const observed of this.#observed(context, listed))
      this.#plans.set(observed.node.name, planDrain(observed, this.#deps.clock.now()))
    return context.members.map((member) => {
      const drain = this.#plans.get(member.name)
      return drain === undefined ? member : { ...member, drain }
    })
  }

  /** Starts the drains that are new, and runs one pass of each of the given drains. */
  async run(context: DrainContext, actions: readonly DrainNode[]): Promise<void> {
    const starting = actions.filter(({ node }) => !this.#drains.has(node))
    if (starting.length > 0) await this.#readVolumes(context)
    for (const { node, startedAt, deadline, overrides } of starting)
      this.#drains.set(node, {
        startedAt,
        operationDeadline: deadline,
        memory: EMPTY_MEMORY,
        overrides,
        progressAt: this.#deps.clock.now(),
      })
    const { clock, jitter: random, meter } = this.#deps
    const onAnswer = (answer: EvictionAnswer['answer']): void => meter.evicted(context.cluster.metadata.name, answer)
    const deps = { client: context.session.client, now: () => clock.now(), random, onAnswer }
    const due = new Set(actions.map(({ node }) => node))
    const drains = this.#observed(context).filter(({ node }) => due.has(node.name))
    if (!(await this.confirm(context, drains))) return
    const passes = drains.map(async (observed) => {
      const { memory, history } = await drainPass(deps, observed)
      const { node, startedAt, operationDeadline, overrides } = observed
      const progressAt = hasProgressed(observed.memory, memory) ? clock.now() : observed.progressAt
      this.#drains.set(node.name, { startedAt, operationDeadline, memory, history, overrides, progressAt })
    })
    await Promise.all(passes)
  }

  /** `listed` has the pods of the nodes that were just read from the API server. */
  #observed(context: DrainContext, listed?: ReadonlyMap<string, DrainObserved['pods']>): (DrainObserved & NodeDrain)[] {
    const { cluster, session, members } = context
    const lock = lockOf(cluster)
    const facts = lock && runFacts(context, lock, this.#deps.clock.now())
    const restartedAt = momentOf(lock?.batch?.drainStartedAt, 0)
    const shared = {
      successorWait: facts && successorWait(facts),
      recordedAsForced: lock && recordedAsForced(lock),
      budgets: session.budgets.snapshot(),
      daemonSets: namesOf(session.daemonSets.list()),
    }
    const forced = facts && isForced(facts) ? [...this.#drains.keys()] : []
    const podsBeside = (name: string) =>
      forced.flatMap((other) => (other === name ? [] : session.pods.byIndex(BY_NODE, other)))
    return members.flatMap(({ name, node, machine }) => {
      const drain = this.#drains.get(name)
      if (drain === undefined || node === undefined) return []
      const pods = session.pods.byIndex(BY_NODE, name)
      return {
        ...shared,
        ...drain,
        startedAt: Math.max(drain.startedAt, restartedAt),
        operationDeadline: facts ? deadlineOf(facts, name) : drain.operationDeadline,
        policy: { ...drainPolicyOf(context), ...drain.overrides },
        ...(drain.overrides?.awaitSuccessors && awaitedClaims(context, pods)),
        node: { name, reachable: node.ready, machineOff: machine?.state === 'Stopped' },
        pods: (listed?.get(name) ?? pods).filter((pod) => !facts || !staysThroughRollback(facts, pod)),
        otherPods: podsBeside(name),
        attachedClaims: this.#volumes.claimsOn(name),
      }
    })
  }

  /**
   * Reports whether it is time to list the VolumeAttachments again. They are not watched, and are polled only while a
   * drain waits for a volume to detach.
   */
  #awaitsDetach(context: DrainContext): boolean {
    if (this.#deps.clock.monotonic() - this.#volumesReadAt < drainPolicyOf(context).retryIntervalMs) return false
    return [...this.#plans.values()].some(({ blockers }) => blockers.some(({ cause }) => cause === 'VolumeAttached'))
  }

  async #readVolumes(context: DrainContext): Promise<void> {
    await this.#volumes.refresh(context.session.client, batchNodes(context))
    this.#volumesReadAt = this.#deps.clock.monotonic()
  }
}

const batchNodes = ({ cluster }: DrainContext): ReadonlySet<string> =>
  new Set(lockOf(cluster)?.batch?.nodes.map(({ name }) => name))

function awaitedClaims(
  context: DrainContext,
  pods: DrainObserved['pods'],
): Pick<DrainObserved, 'unservedClaims' | 'holdingClaims'> {
  const { cluster, session, scheduling } = context
  const moved = lockOf(cluster)?.batch?.movedClaims
  const unserved = moved ? unservedClaims(moved, podsToPlanWith(session.pods), batchNodes(context)) : []
  return { unservedClaims: unserved, holdingClaims: scheduling ? claimsHolding(pods, unserved, scheduling) : unserved }
}
