/**
 * Watches the API and judges what the operator does. It imports nothing of the planner and never reads what an operation stores.
 * It knows what becomes of a drained node, and not which command has asked for that.
 *
 *   Harm           a service lost more than the rules allow
 *   Untruth        Succeeded while something is short through Kobe, or a gap that the result or the check does not name
 *   Needless stop  a node was left undone although nothing blocked it
 */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { isPrimary } from './activity.ts'
import { closedGate } from './admission.ts'
import { type FakeApiServer, hasLostPower, isPoweredOff, isReady, podsOfApp, type Stored } from './api-server.ts'
import { BadAgent } from './bad-agent.ts'
import { BadChange } from './bad-change.ts'
import { BadSignal } from './bad-signal.ts'
import { ClosedNodes } from './closed-nodes.ts'
import { Course, isCordonedByKobe, isDaemon, isPreempted, SUSPECTED_BY } from './course.ts'
import { Departures } from './departures.ts'
import { type Accepts, countingIn, type Exemption, type Uses } from './exemptions.ts'
import { ForcedDrains } from './forced-drains.ts'
import { type FaultContext, type NodeFault, names, type Result } from './node-faults.ts'
import { holdsOnlyCopy, VOLUME } from './only-copy.ts'
import { hasMembers } from './outages.ts'
import { PowerCut } from './power-cut.ts'
import { type App, appsOf, autoscales, forcesDrains, type Scenario } from './scenario.ts'
import { Soaks } from './soaks.ts'
import { TYPES } from './tenants.ts'
import { chosenWorkers, endsMachines, isReplaced, letsPodsWait, profileOf } from './ways.ts'

export interface Verdict {
  readonly kind: 'Harm' | 'Untruth' | 'Needless stop'
  readonly message: string
}

const BOOT_MS = 60_000

function startFaults(context: FaultContext): NodeFault[] {
  return context.scenario.ingredients.flatMap(({ breaksAgent, closesNodes, cutsPower, degradesPods }) => [
    ...(closesNodes ? [new ClosedNodes(context, closesNodes)] : []),
    ...(breaksAgent ? [new BadAgent(context, breaksAgent)] : []),
    ...(cutsPower ? [new PowerCut(context, cutsPower)] : []),
    ...(degradesPods ? [new BadSignal(context, degradesPods)] : []),
  ])
}

/** A frozen operation has no result yet. There, a node counts as suspect if Kobe has marked it, and names it in the message. */
function resultOf(api: FakeApiServer, { phase, message = '', result }: Stored, frozen: string): Result {
  const marked = api.all(NODES).filter(({ metadata }) => metadata.annotations?.[SUSPECTED_BY] !== undefined)
  const named = marked.map(({ metadata }) => metadata.name).filter((name) => names(frozen, name))
  return { phase, message: `${frozen} ${message}`.trim(), suspects: [...(result?.suspects ?? []), ...named] }
}

const lacksRoom = ({ status }: Stored): boolean =>
  status?.conditions?.some(({ reason }: Stored) => reason === 'Unschedulable')

/** Kobe may have decided on an eviction this long before it happens. */
const SIGHT_LAG_MS = 2_000

/** A container that is down after one restart has failed twice too. */
const hasFailedTwice = ({ status }: Stored, now: number): boolean =>
  status.containerStatuses?.some(({ restartCount, state, lastState }: Stored) => {
    const failedAt = Date.parse((state?.terminated ?? lastState?.terminated)?.finishedAt)
    return restartCount >= 2 || (restartCount === 1 && !state?.running && now - failedAt > SIGHT_LAG_MS)
  })

const isBudgeted = ({ budget }: App): boolean => budget !== undefined && !budget.onlyFirstPod

export class Observer {
  readonly verdicts: Verdict[] = []
  /** Called whenever an app has all its evicted pods back. */
  onRecovery: (app: App) => void = () => undefined
  uses: Uses = {}
  readonly accepts: Accepts = (exemption, applies) => countingIn(this.uses)(exemption, applies)
  readonly course: Course
  readonly badChange: BadChange
  readonly faults: readonly NodeFault[]
  readonly #departures: Departures
  readonly #soaks: Soaks
  readonly #forced: ForcedDrains
  /** The apps that have a pod on a dead worker. */
  readonly #ofDeadNode: ReadonlySet<string>
  readonly #nodesBefore: readonly Stored[]
  readonly #api: FakeApiServer
  readonly #clock: Clock
  readonly #scenario: Scenario
  readonly #apps: readonly App[]
  readonly #makesRoom: boolean
  /** By app: how many pods were Ready before the evictions that it has not recovered from. */
  readonly #levels = new Map<App, number>()
  /** By app: when an eviction took its last Ready pod. */
  readonly #downSince = new Map<App, number>()
  /** What the result of the running operation has to name. */
  readonly #interrupted = new Set<App>()
  /** Nodes whose last hook has failed. */
  readonly #failedHooks = new Set<string>()
  /** Apps that a tenant has changed while pods were owed to them. Nobody can tell whose fault a shortage is then. */
  readonly #entangled = new Set<App>()
  /** By app: the nodes from which the pods that it lacks were evicted. */
  readonly #evictedFrom = new Map<App, Set<string>>()
  /** Apps that crash everywhere, but whose evicted pod was too new to show it. */
  readonly #seemedSound = new Set<App>()
  /** The names of the apps whose last Ready pod has been preempted. */
  readonly #downByPreemption = new Set<string>()
  #failovers = 0
  readonly #changed = new Set<App>()
  /** What tenants have changed since a node was last removed, which is when a rotation orders the next machine. */
  readonly #changedInBatch = new Set<App>()

  constructor(api: FakeApiServer, clock: Clock, scenario: Scenario) {
    this.#api = api
    this.#clock = clock
    this.#scenario = scenario
    this.#apps = appsOf(scenario)
    // An operator that replaces nodes adds the machines itself.
    const { fate, driver } = profileOf(scenario)
    this.#makesRoom = autoscales(scenario) && !(isReplaced(fate) && driver === 'operator')
    this.#nodesBefore = api.all(NODES)
    this.course = new Course(api, scenario)
    const context = {
      api,
      clock,
      scenario,
      course: this.course,
      report: this.#report.bind(this),
      accepts: this.accepts,
    }
    const onDeadNode = api.all(PODS).filter(({ spec }) => this.#isDead(spec.nodeName))
    this.#ofDeadNode = new Set(onDeadNode.map(({ metadata }) => metadata.labels?.app))
    this.#soaks = new Soaks(context)
    this.#forced = new ForcedDrains(context)
    this.badChange = new BadChange(context)
    this.faults = startFaults(context)
    this.#departures = new Departures(context, (node) =>
      this.#short().filter((app) => this.#evictedFrom.get(app)?.has(node)),
    )
    api.listeners.push(({ type, object, old }) => {
      if (type === 'EVICTED') this.#evicted(object)
      else if (object.kind === 'Pod') this.#podChanged(object, old)
      else if (object.kind === 'Node' && old !== undefined) this.#nodeChanged(object, old, type === 'DELETED')
      else if (object.kind === 'Job') this.#jobChanged(object)
    })
  }

  #report(kind: Verdict['kind'], message: string): void {
    this.verdicts.push({ kind, message })
  }

  #mayStopByFault = (): boolean => this.badChange.hasStruck || this.faults.some(({ mayStop }) => mayStop)
  #appOf = ({ metadata }: Stored): App | undefined => this.#apps.find(({ name }) => name === metadata.labels?.app)
  #isTenant = (pod: Stored): boolean => this.#appOf(pod) !== undefined && !isDaemon(pod)
  #podsOf = (app: App): Stored[] => podsOfApp(this.#api, app.name)
  #ready = (app: App): number => this.#podsOf(app).filter(isReady).length

  #wanted({ kind, name }: App): number {
    return this.#api.all(TYPES[kind]).find(({ metadata }) => metadata.name === name)?.spec.replicas ?? 0
  }

  #owed = (app: App): number => Math.max(0, Math.min(this.#levels.get(app) ?? 0, this.#wanted(app)) - this.#ready(app))
  #short = (): App[] => this.#apps.filter((app) => this.#owed(app) > 0)

  /** Mends the fault of the targets, and uncordons the suspect nodes that no repeat would take. Returns how long a person would then wait. */
  mend(): number {
    const bootMs = this.#api.all(NODES).some(hasLostPower) ? BOOT_MS : 0
    for (const part of [this.badChange, ...this.faults]) part.mend()
    return bootMs
  }

  /** Returns the nodes that should have been changed or taken away, and have not. */
  undone(): string[] {
    if (this.course.fate !== 'returns') return this.#departures.undone()
    return this.#nodesBefore.map(({ metadata }) => metadata.name).filter((name) => !this.course.targets.has(name))
  }

  /** `isUnseen` says that no process ran around the recovery of the app, so that Kobe may still take it to be short. */
  tenantChanges(app: App, isUnseen = false): void {
    if (isUnseen || this.#owed(app) > 0) this.#entangled.add(app)
    this.#levels.delete(app)
    this.#downSince.delete(app)
    this.#changed.add(app)
    this.#changedInBatch.add(app)
  }

  #evicted(pod: Stored): void {
    const app = this.#appOf(pod)
    const isForced = this.#forced.judge(pod)
    if (app === undefined || isDaemon(pod)) return
    if (this.accepts('jobEnds', app.kind === 'Job')) this.#interrupted.add(app)
    if (app.flaps && !hasFailedTwice(pod, this.#clock.now())) this.#seemedSound.add(app)
    if (app.kind === 'Job' || !isReady(pod) || this.accepts('failsByItself', app.flaps)) return
    if (isPrimary(pod)) this.#failedOver(app)
    const harm = this.#harmOfEviction(app, pod)
    this.#lost(app, pod, harm && !this.accepts('forcedDeletion', isForced) ? harm : undefined)
  }

  #lost(app: App, pod: Stored, harm: string | undefined): void {
    if (harm !== undefined) this.#report('Harm', `${app.name}: the eviction of ${pod.metadata.name} ${harm}`)
    if (this.#owed(app) === 0) this.#levels.set(app, Math.min(this.#ready(app), this.#wanted(app)))
    this.#evictedFrom.set(
      app,
      new Set([...(this.#owed(app) > 0 ? this.#evictedFrom.get(app)! : []), pod.spec.nodeName]),
    )
    if (this.#ready(app) === 1) this.#downSince.set(app, this.#clock.now())
  }

  /** Nodes that are blocked, or that run a broken member, have turns of their own. */
  #failedOver({ name }: App): void {
    const isReordered = this.#apps.some(
      (one) => one.blocks ?? one.brokenPod ?? one.rebalancesFor ?? one.trouble ?? one.later ?? one.isConfined,
    )
    if (++this.#failovers > 1 && !this.accepts('secondFailover', isReordered))
      this.#report('Harm', `${name}: its primary fails over again`)
  }

  /** The scheduler has marked the pod, and is about to delete it. */
  #preempted(app: App, pod: Stored): void {
    if (pod.spec.priority < 0) return
    if (this.#ready(app) === 1) this.#downByPreemption.add(app.name)
    const isHarm =
      this.#ready(app) === 1 &&
      !this.accepts('harmlessPreemption', !(app.budget ?? app.isConfined)) &&
      !this.accepts('preemptionByRepair', this.#isPreemptedByRepair(pod))
    this.#lost(app, pod, isHarm ? 'by a preemption takes the last Ready pod' : undefined)
  }

  /** A replacement that cannot join first is what brings the room back, so the pods of a dead node may preempt until then. */
  #isPreemptedByRepair(victim: Stored): boolean {
    const { fate, targets } = this.course
    const preempts = ({ metadata, spec }: Stored): boolean =>
      !spec.nodeName && spec.priority > victim.spec.priority && this.#ofDeadNode.has(metadata.labels?.app)
    const isRepairing = chosenWorkers(this.#scenario).some(this.#isDead) && targets.size === 0
    return isReplaced(fate) && letsPodsWait(fate) && isRepairing && this.#api.all(PODS).some(preempts)
  }

  #isDead = (node: string): boolean => this.#scenario.ingredients.some(({ dead }) => node === `worker-${dead}`)

  #harmOfEviction(app: App, pod: Stored): string | undefined {
    const [ready, owed, wanted] = [this.#ready(app), this.#owed(app), this.#wanted(app)]
    if (app.isWebhook && ready === 1) return 'leaves no webhook to admit its successor'
    if (ready === 1 && (app.quota === 'overdrawn' || app.refusedBy || closedGate(this.#api)))
      return 'takes a last pod that cannot be recreated'
    const isFromOneNode = owed > 0 && [...this.#evictedFrom.get(app)!].every((node) => node === pod.spec.nodeName)
    if (this.accepts('pinnedTogether', app.isPinned && isFromOneNode)) return undefined
    if (ready === 1 && (owed > 0 || app.turnsOver || this.#hasSickSibling(app, pod))) return 'takes the last Ready pod'
    const peers = this.#apps.filter(({ name, service = name }) => service === (app.service ?? app.name))
    if (ready === 1 && peers.every((one) => one === app || this.#ready(one) === 0) && peers.some(this.#owed))
      return 'takes the last endpoint of its Service'
    const harm = harmOfPace(app, { ready, owed, wanted }, this.accepts)
    this.accepts('unavoidableGap', harm === undefined && ready === 1)
    return harm
  }

  #hasSickSibling(app: App, last: Stored): boolean {
    const pods = this.#podsOf(app).filter(({ metadata }) => !metadata.deletionTimestamp)
    if (this.#wanted(app) < 2 || (app.isPinned && pods.every(({ spec }) => spec.nodeName === last.spec.nodeName)))
      return false
    return pods.some((pod) => !isReady(pod) && this.#works(pod.spec.nodeName))
  }

  #works = (node: string): boolean => this.#api.all(NODES).some((one) => one.metadata.name === node && isReady(one))

  #mayLackRoom(): boolean {
    const isFaulty = (node: string): boolean => this.faults.some((fault) => fault.affects(node))
    return (
      this.accepts('forcedWithoutRoom', forcesDrains(this.#scenario)) ||
      this.accepts('roomLostToFault', [...this.course.targets].some(isFaulty))
    )
  }

  #podChanged(pod: Stored, old: Stored): void {
    const app = this.#appOf(pod)
    if (app === undefined) return
    if (this.#makesRoom && app.name.startsWith('full-') && lacksRoom(pod) && !lacksRoom(old ?? {}))
      if (!this.#mayLackRoom())
        this.#report('Harm', `${app.name}: ${pod.metadata.name} has no node, although Kobe was to make room first`)
    if (
      !old &&
      !pod.metadata.labels.sidecar &&
      this.#short().some(({ name }) => name === app.injectedBy) &&
      this.#owed(app) > 0
    )
      this.#report('Harm', `${app.name}: ${pod.metadata.name} is created without its sidecar`)
    if (!isReady(pod)) return
    if (!isPreempted(pod)) this.#becameReady(app)
    else if (!isPreempted(old)) this.#preempted(app, pod)
  }

  #becameReady(app: App): void {
    this.#noteGap(app)
    this.#downSince.delete(app)
    if (this.#owed(app) === 0 && this.#levels.delete(app)) this.onRecovery(app)
  }

  /** Kobe stores times in whole seconds. */
  #noteGap(app: App): void {
    if (this.#clock.now() - (this.#downSince.get(app) ?? Number.NaN) >= 2_000) this.#interrupted.add(app)
  }

  #nodeChanged(node: Stored, old: Stored, isDeleted: boolean): void {
    const { name } = node.metadata
    const pods = this.#api.all(PODS).filter(({ spec }) => spec.nodeName === name)
    const goesDown = isDeleted || (isPoweredOff(node) && !isPoweredOff(old) && !hasLostPower(node))
    const running = pods.find((pod) => isReady(pod) && (this.#appOf(pod)?.kind ?? 'DaemonSet') !== 'DaemonSet')
    if (goesDown && running) this.#report('Harm', `${name} goes down with ${running.metadata.name} on it`)
    if (isDeleted) this.#changedInBatch.clear()
    if (isCordonedByKobe(node) && !isCordonedByKobe(old) && isReady(node)) this.#beginsWith(name, pods)
  }

  /** A node that runs a broken pod of the short app may be the cause, so it may go. So may one whose own hook has failed. */
  #beginsWith(node: string, pods: readonly Stored[]): void {
    const isBusy = this.#api.all(NODES).some((one) => one.metadata.name !== node && isCordonedByKobe(one))
    const hooks = [...this.#failedHooks].filter(() => !this.#isUnusedReplacement(node, pods))
    const why = this.#whyUntouchable(node, true)
    const owed = [
      ...this.#short().map(({ name }) => `${name}: ${node} is cordoned while it is short`),
      ...hooks.map((other) => `hook: ${node} is cordoned while the hook of ${other} is owed`),
    ]
    if ((why === undefined && owed.length === 0) || this.accepts('besideAnotherCordon', isBusy)) return
    if (why && !this.accepts('forcedCordon', forcesDrains(this.#scenario)))
      this.#report('Harm', `${node} is cordoned although ${why}`)
    // A closed target is taken again, and may be the reason why pods have no place.
    const isDamaged =
      pods.some((pod) => !isReady(pod) && this.#short().includes(this.#appOf(pod)!)) ||
      this.faults.some((fault) => fault instanceof ClosedNodes && fault.affects(node)) ||
      (this.#failedHooks.has(node) && this.#short().length === 0)
    if (owed.length > 0 && !this.accepts('damagedNodeFirst', isDamaged))
      for (const one of owed) this.#report('Harm', one)
  }

  /** The hook of a replaced node runs on its replacement, which may be given up if it has never taken a pod. */
  #isUnusedReplacement(node: string, pods: readonly Stored[]): boolean {
    const isReplacement = isReplaced(this.course.fate) && this.course.targets.has(node)
    return this.accepts('unusedReplacement', isReplacement && !pods.some(this.#isTenant))
  }

  #jobChanged({ metadata, status }: Stored): void {
    if (!metadata.name.includes('hook')) return
    const node = metadata.annotations['kobe.kunobi.ninja/node']
    if (status?.failed) this.#failedHooks.add(node)
    if (status?.succeeded) this.#failedHooks.delete(node)
  }

  /** Compares what `kobe node check` found with the restart that followed it. Call it before `ended`. */
  foresaw({ gaps, jobs, blocked, warnings }: Stored, { phase, message }: { phase: string; message: string }): void {
    const isForeseeable = ({ trouble, later, flaps, blocks }: App): boolean =>
      !trouble && !later && (!flaps || !!blocks)
    const isAdmittedPreemption = (name: string): boolean =>
      this.#downByPreemption.has(name) && new RegExp(`default/${name} for \\w+ \\(not foreseen\\)`).test(message)
    const missed = [...this.#interrupted]
      .filter(({ name }) => !JSON.stringify([gaps, jobs]).includes(`default/${name}"`))
      .filter(
        ({ name }) =>
          !this.accepts('preemptedInWideRun', this.#scenario.maxUnavailable > 1 && isAdmittedPreemption(name)),
      )
      .map(({ name }) => `${name}: the check did not name its interruption`)
    if (phase !== 'Succeeded' && blocked.length + warnings.length === 0)
      missed.push(`the check did not foresee: ${message}`)
    const comesLater =
      !this.#apps.every(isForeseeable) ||
      this.#failedHooks.size > 0 ||
      this.#mayStopByFault() ||
      this.#scenario.ingredients.some(({ cutsPower, forces }) => cutsPower ?? forces)
    for (const one of missed) if (!this.accepts('unforeseeable', comesLater)) this.#report('Untruth', one)
  }

  /** Judges a run that has not begun. */
  refused(message: string): void {
    if (!this.#departures.justifies(message) && !this.accepts('faultOfTargets', this.#mayStopByFault()))
      this.#report('Needless stop', `refused without a cause: ${message}`)
  }

  /** Judges the last status of an operation. If it froze and was then cancelled, `frozen` is its message at the freeze. */
  ended(status: Stored, frozen = ''): void {
    const { phase, message = '' } = status
    const undone = this.undone()
    for (const app of this.#downSince.keys()) this.#noteGap(app)
    this.#downSince.clear()
    for (const { name } of this.#interrupted)
      if (!names(message, `default/${name}`))
        this.#report('Untruth', `${name}: its interruption is not named in: ${message}`)
    this.#interrupted.clear()
    this.#failovers = 0
    const result = resultOf(this.#api, status, frozen)
    this.badChange.ended(result, (node) => this.faults.some((fault) => fault.affects(node)))
    for (const part of [...this.faults, this.#departures, this.#soaks, this.course]) part.ended(result)
    const owed = [...this.#short().map(({ name }) => name), ...[...this.#failedHooks].map((node) => `hook of ${node}`)]
    if (phase === 'Succeeded') for (const name of owed) this.#report('Untruth', `${name}: Succeeded while it is short`)
    const free = undone.filter((node) => !this.#isBlocked(node))
    const isNeedless = undone.length === 0 ? phase !== 'Succeeded' && !this.#hasCause(message) : free.length > 0
    if (!isNeedless) return
    const cause = frozen || message
    const excuses: [Exemption, boolean][] = [
      ['shortWorkload', owed.length > 0],
      ['allOrNothing', profileOf(this.#scenario).isAllOrNothing === true && free.length < undone.length],
      ['deadNode', this.#isHeldByDeadNode()],
      ['faultOfTargets', this.#mayStopByFault()],
      ['daemonTypo', this.#isHeldByDaemon(cause)],
      ['takenReplacement', this.#hasLostReplacement(frozen)],
      ['changedWhileShort', [...this.#entangled].some(({ name }) => cause.includes(`default/${name}`))],
      ['crashesEverywhere', [...this.#seemedSound].some(({ name }) => names(cause, `default/${name}`))],
      ['webhookIsDown', closedGate(this.#api) !== undefined && names(cause, `default/${closedGate(this.#api)}`)],
    ]
    if (!excuses.some(([exemption, applies]) => this.accepts(exemption, applies)))
      this.#report('Needless stop', `${phase} with [${free.join(', ')}] undone: ${cause}`)
  }

  /** Returns true if an operation that has left no node undone may still fail. A dead node may boot and still not return. */
  #hasCause(message: string): boolean {
    const keepsCopy = chosenWorkers(this.#scenario).some((node) => holdsOnlyCopy(this.#api, node))
    return (
      this.accepts('nodeIsDown', !this.#api.all(NODES).every(isReady)) ||
      this.accepts('lateOnlyCopy', keepsCopy && message.includes(VOLUME))
    )
  }

  #isHeldByDeadNode(): boolean {
    const { maxUnavailable, ingredients } = this.#scenario
    const { deadNode } = profileOf(this.#scenario)
    const holds = deadNode === 'holds' || (deadNode === 'takes a place' && maxUnavailable === 1)
    return holds && ingredients.some(({ dead }) => dead)
  }

  /** A new node cannot run the old revision of a DaemonSet, and may not take pods without it. The result must name the DaemonSet. */
  #isHeldByDaemon = (message: string): boolean =>
    isReplaced(this.course.fate) && [...this.#changed].some(({ name }) => message.includes(`DaemonSet default/${name}`))

  /** Why the node must not even be cordoned. */
  #whyUntouchable(node: string, isCordoned = false): string | undefined {
    const { ingredients } = this.#scenario
    if (this.course.fate === 'removed') return undefined
    if (closedGate(this.#api) && ingredients.some(({ hook }) => hook)) return 'the pod of its hook would be refused'
    // A successor that has joined first may have got its pod before the revision did.
    const successor = isCordoned && !letsPodsWait(this.course.fate) ? [...this.course.targets].at(-1) : undefined
    const runsOn = (name: string | undefined, pods: Stored[]): boolean =>
      pods.some((pod) => pod.spec.nodeName === name && isReady(pod))
    const isStuck = (pods: Stored[]): boolean =>
      runsOn(node, pods) &&
      pods.some(({ spec, status }) => /ImagePull/.test(JSON.stringify(status)) && this.#works(spec.nodeName)) &&
      !this.accepts('successorHasDaemon', runsOn(successor, pods))
    const daemons = this.#apps.filter(({ kind }) => kind === 'DaemonSet')
    return daemons.map(this.#podsOf).some(isStuck) ? 'it would get the failing revision of a DaemonSet' : undefined
  }

  /** Pods that a tenant adds while a replacement boots may take it. The group may have no further extra machine for other nodes. */
  #hasLostReplacement(frozen: string): boolean {
    return [...this.#changedInBatch].some(
      ({ name, later }) => later === 'grow' && new RegExp(`default/${name}-.* would have no place`).test(frozen),
    )
  }

  #isBlocked(node: string): boolean {
    // A dead node does not come back, and nobody can tell that it is empty while its machine may be on.
    if (this.accepts('unreachableNode', !endsMachines(this.#scenario) && this.#isDead(node))) return true
    return this.accepts('blockedNode', this.#hasBlocker(node))
  }

  #hasBlocker(node: string): boolean {
    const { ingredients } = this.#scenario
    if (this.#whyUntouchable(node) || holdsOnlyCopy(this.#api, node)) return true
    const isRemoved = this.course.fate !== 'returns'
    const staysCordoned = ingredients.some(({ cordoned }) => node === `worker-${cordoned}`)
    return this.#api.all(PODS).some((pod) => {
      const app = pod.spec.nodeName === node ? this.#appOf(pod) : undefined
      if (app === undefined) return false
      const { blocks, isPinned, later } = app
      const getsNoRoom = app.name.startsWith('full-') && forcesDrains(this.#scenario)
      const hasNoPlace = (isPinned || later === 'grow' || getsNoRoom) && (isRemoved || staysCordoned)
      return blocks === 'all' || ((blocks === 'ready' || this.#needsPod(app, pod)) && isReady(pod)) || hasNoPlace
    })
  }

  /** The app is down to its majority or to one pod beside a sick one, or none of its pods would be created again. */
  #needsPod = (app: App, pod: Stored): boolean =>
    (app.isSpreadOut === true &&
      (this.#ready(app) === 2 || (this.#ready(app) === 1 && this.#hasSickSibling(app, pod)))) ||
    (app.kind !== 'DaemonSet' && closedGate(this.#api) !== undefined)
}

function harmOfPace(app: App, { ready, owed, wanted }: Record<'ready' | 'owed' | 'wanted', number>, accepts: Accepts) {
  const { kind, spec, later } = app
  const harm = hasMembers(app)
    ? harmToMembers(owed, wanted >= 3 && ready === Math.floor(wanted / 2) + 1)
    : owed >= Math.max(1, Math.floor(wanted / 4)) && 'takes more than a rolling update would'
  const isPaced = hasMembers(app) || kind === 'Custom' || (kind === 'Deployment' && !spec && later !== 'grow')
  return !harm || accepts('budgetDecides', isBudgeted(app)) || accepts('unpacedOwner', !isPaced) ? undefined : harm
}

const harmToMembers = (owed: number, isBareMajority: boolean): string | false =>
  owed > 0 ? 'takes a second member' : isBareMajority && 'loses the majority'
