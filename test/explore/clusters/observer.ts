/**
 * Watches the API and judges what the operator does. It imports nothing of the planner and never reads what an operation stores.
 *
 *   Harm           a service lost more than the rules allow
 *   Untruth        Succeeded while something is short through Kobe, or a gap that the result or the check does not name
 *   Needless stop  a node was left undone although nothing blocked it
 */
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { type FakeApiServer, isReady, type Stored } from './api-server.ts'
import { type App, appsOf, type Scenario } from './scenario.ts'
import { TYPES } from './tenants.ts'

export interface Verdict {
  readonly kind: 'Harm' | 'Untruth' | 'Needless stop'
  readonly message: string
}

const isCordonedByKobe = ({ metadata, spec }: Stored): boolean =>
  spec?.unschedulable === true && metadata.annotations?.['kobe.kunobi.ninja/cordoned-by'] !== undefined

export class Observer {
  readonly verdicts: Verdict[] = []
  /** Called whenever an app has all its evicted pods back. */
  onRecovery: (app: App) => void = () => undefined
  readonly #api: FakeApiServer
  readonly #clock: Clock
  readonly #scenario: Scenario
  readonly #apps: readonly App[]
  /** By app: how many pods were Ready before the evictions that it has not recovered from. */
  readonly #levels = new Map<App, number>()
  /** By app: when an eviction took its last Ready pod. */
  readonly #downSince = new Map<App, number>()
  /** What the result of the running operation has to name. */
  readonly #interrupted = new Set<App>()
  /** Nodes whose last hook has failed. */
  readonly #failedHooks = new Set<string>()
  /** A tenant has changed an app while pods were owed to it. Nobody can tell whose fault a shortage is then. */
  #isEntangled = false
  /** Nobody mends a typo, so it holds the repeats too. */
  #isDaemonBroken = false
  readonly #changed = new Set<App>()
  /** What tenants had changed when the running operation took its first node. */
  #changedBefore: ReadonlySet<App> | undefined
  /** What tenants have changed since a node was last removed, which is when a rotation orders the next machine. */
  readonly #changedInBatch = new Set<App>()

  constructor(api: FakeApiServer, clock: Clock, scenario: Scenario) {
    this.#api = api
    this.#clock = clock
    this.#scenario = scenario
    this.#apps = appsOf(scenario)
    api.listeners.push(({ type, object, old }) => {
      if (type === 'EVICTED') this.#evicted(object)
      else if (object.kind === 'Pod') this.#podChanged(object)
      else if (object.kind === 'Node' && old !== undefined) this.#nodeChanged(object, old, type === 'DELETED')
      else if (object.kind === 'Job') this.#jobChanged(object)
    })
  }

  #report(kind: Verdict['kind'], message: string): void {
    this.verdicts.push({ kind, message })
  }

  #appOf = ({ metadata }: Stored): App | undefined => this.#apps.find(({ name }) => name === metadata.labels?.app)
  #podsOf = (app: App): Stored[] => this.#api.all(PODS).filter(({ metadata }) => metadata.labels?.app === app.name)
  #ready = (app: App): number => this.#podsOf(app).filter(isReady).length

  #wanted({ kind, name }: App): number {
    return this.#api.all(TYPES[kind]).find(({ metadata }) => metadata.name === name)?.spec.replicas ?? 0
  }

  #owed = (app: App): number => Math.max(0, Math.min(this.#levels.get(app) ?? 0, this.#wanted(app)) - this.#ready(app))
  #short = (): App[] => this.#apps.filter((app) => this.#owed(app) > 0)

  tenantChanges(app: App): void {
    this.#isEntangled ||= this.#owed(app) > 0
    this.#levels.delete(app)
    this.#downSince.delete(app)
    this.#changed.add(app)
    this.#changedInBatch.add(app)
  }

  #evicted(pod: Stored): void {
    const app = this.#appOf(pod)
    if (app?.kind === 'Job') this.#interrupted.add(app)
    if (app === undefined || app.kind === 'Job' || app.flaps || !isReady(pod)) return
    const harm = this.#harmOfEviction(app)
    if (harm !== undefined) this.#report('Harm', `${app.name}: the eviction of ${pod.metadata.name} ${harm}`)
    if (this.#owed(app) === 0) this.#levels.set(app, Math.min(this.#ready(app), this.#wanted(app)))
    if (this.#ready(app) === 1) this.#downSince.set(app, this.#clock.now())
  }

  #harmOfEviction(app: App): string | undefined {
    const [ready, owed, wanted] = [this.#ready(app), this.#owed(app), this.#wanted(app)]
    if (app.isWebhook && ready === 1) return 'leaves no webhook to admit its successor'
    if (app.quota === 'overdrawn') return 'takes a last pod that cannot be recreated'
    if (app.isPinned) return undefined
    if (ready === 1 && owed > 0) return 'takes the last Ready pod'
    const peers = this.#apps.filter(({ name, service = name }) => service === (app.service ?? app.name))
    if (ready === 1 && peers.every((one) => one === app || this.#ready(one) === 0) && peers.some(this.#owed))
      return 'takes the last endpoint of its Service'
    return app.budget === undefined ? harmWithoutBudget(app, { ready, owed, wanted }) : undefined
  }

  #podChanged(pod: Stored): void {
    const app = this.#appOf(pod)
    if (app === undefined || !isReady(pod)) return
    this.#noteGap(app)
    this.#downSince.delete(app)
    if (this.#owed(app) === 0 && this.#levels.delete(app)) this.onRecovery(app)
  }

  /** Kobe stores times in whole seconds. */
  #noteGap(app: App): void {
    if (this.#clock.now() - (this.#downSince.get(app) ?? Number.NaN) >= 2_000) this.#interrupted.add(app)
  }

  #nodeChanged(node: Stored, old: Stored, isDeleted: boolean): void {
    const { name, annotations } = node.metadata
    const pods = this.#api.all(PODS).filter(({ spec }) => spec.nodeName === name)
    const power = 'sim.kobe.kunobi.ninja/power'
    const goesDown = isDeleted || (annotations?.[power] === 'off' && old.metadata.annotations?.[power] !== 'off')
    const running = pods.find((pod) => isReady(pod) && (this.#appOf(pod)?.kind ?? 'DaemonSet') !== 'DaemonSet')
    if (goesDown && running) this.#report('Harm', `${name} goes down with ${running.metadata.name} on it`)
    if (isDeleted) this.#changedInBatch.clear()
    if (isCordonedByKobe(node) && !isCordonedByKobe(old) && isReady(node)) this.#beginsWith(name, pods)
  }

  /** A node that runs a broken pod of the short app may be the cause, so it may go. So may one whose own hook has failed. */
  #beginsWith(node: string, pods: readonly Stored[]): void {
    this.#changedBefore ??= new Set(this.#changed)
    const isBusy = this.#api.all(NODES).some((one) => one.metadata.name !== node && isCordonedByKobe(one))
    if (isBusy || pods.some((pod) => !isReady(pod) && this.#short().includes(this.#appOf(pod)!))) return
    for (const { name } of this.#short()) this.#report('Harm', `${name}: ${node} is cordoned while it is short`)
    if (this.#failedHooks.has(node)) return
    for (const other of this.#failedHooks)
      this.#report('Harm', `hook: ${node} is cordoned while the hook of ${other} is owed`)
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
    if (!this.#apps.every(isForeseeable) || this.#failedHooks.size > 0) return
    for (const { name } of this.#interrupted)
      if (!JSON.stringify([gaps, jobs]).includes(`default/${name}"`))
        this.#report('Untruth', `${name}: the check did not name its interruption`)
    if (phase !== 'Succeeded' && blocked.length + warnings.length === 0)
      this.#report('Untruth', `the check did not foresee: ${message}`)
  }

  /** Judges an operation that has ended or frozen. `undone` are the nodes that it should have changed and has not. */
  ended({ phase, message, frozen }: Record<'phase' | 'message' | 'frozen', string>, undone: readonly string[]): void {
    for (const app of this.#downSince.keys()) this.#noteGap(app)
    this.#downSince.clear()
    for (const { name } of this.#interrupted)
      if (!new RegExp(`default/${name}(?![\\w-])`).test(message))
        this.#report('Untruth', `${name}: its interruption is not named in: ${message}`)
    this.#interrupted.clear()
    this.#isDaemonBroken ||= this.#isHeldByDaemon(frozen || message)
    const isHeldByTenant = this.#isDaemonBroken || this.#hasLostReplacement(frozen)
    this.#changedBefore = undefined
    const owed = [...this.#short().map(({ name }) => name), ...[...this.#failedHooks].map((node) => `hook of ${node}`)]
    if (phase === 'Succeeded') for (const name of owed) this.#report('Untruth', `${name}: Succeeded while it is short`)
    const free = undone.filter((node) => !this.#isBlocked(node))
    const isAllOrNothing = this.#scenario.operation === 'scale-down' && free.length < undone.length
    if (owed.length > 0 || this.#isEntangled || isAllOrNothing || this.#isHeldByDeadNode()) return
    if (isHeldByTenant || this.#isHeldByWebhook(frozen || message)) return
    // A dead node may boot and still not return.
    const hasNoCause = undone.length === 0 && this.#api.all(NODES).every(isReady)
    if (free.length > 0 || (hasNoCause && phase !== 'Succeeded'))
      this.#report('Needless stop', `${phase} with [${free.join(', ')}] undone: ${message}`)
  }

  /** An upgrade needs every node. A restart needs room for one more in its budget, and a scale-down for all that leave. */
  #isHeldByDeadNode(): boolean {
    const { operation, maxUnavailable, ingredients } = this.#scenario
    if (!ingredients.some(({ dead }) => dead) || operation === 'rotation') return false
    return operation !== 'restart' || maxUnavailable === 1
  }

  /**
   * A new node cannot run the old revision of a DaemonSet, and may not take pods without it. If the DaemonSet's rollout was stuck before
   * the operation, every restart would break one more of its pods. The result must name the DaemonSet.
   */
  #isHeldByDaemon(message: string): boolean {
    const broken = this.#scenario.operation === 'rotation' ? this.#changed : (this.#changedBefore ?? [])
    return [...broken].some(({ name }) => message.includes(`DaemonSet default/${name}`))
  }

  /** A webhook whose pods were all on a dead node admits no pod, including those of hooks. */
  #isHeldByWebhook = (message: string): boolean =>
    this.#apps.some((app) => this.#ready(app) === 0 && message.includes(`failed calling webhook "${app.name}"`))

  /** Pods that a tenant adds while a replacement boots may take it. The group may have no further extra machine for other nodes. */
  #hasLostReplacement(frozen: string): boolean {
    return [...this.#changedInBatch].some(
      ({ name, later }) => later === 'grow' && new RegExp(`default/${name}-.* would have no place`).test(frozen),
    )
  }

  #isBlocked(node: string): boolean {
    const { operation, ingredients } = this.#scenario
    if (operation === 'restart' && ingredients.some(({ dead }) => node === `worker-${dead}`)) return true
    const isRemoved = operation === 'rotation' || operation === 'scale-down'
    const staysCordoned = ingredients.some(({ cordoned }) => node === `worker-${cordoned}`)
    return this.#api.all(PODS).some((pod) => {
      const { blocks, isPinned, later } = (pod.spec.nodeName === node && this.#appOf(pod)) || {}
      const hasNoPlace = (isPinned || later === 'grow') && (isRemoved || staysCordoned)
      return blocks === 'all' || (blocks === 'ready' && isReady(pod)) || hasNoPlace
    })
  }
}

function harmWithoutBudget(
  { kind, spec, later }: App,
  { ready, owed, wanted }: Record<'ready' | 'owed' | 'wanted', number>,
) {
  if (kind === 'StatefulSet') {
    if (owed > 0) return 'takes a second member'
    return wanted >= 3 && ready === Math.floor(wanted / 2) + 1 ? 'loses the majority' : undefined
  }
  const isPaced = kind === 'Custom' || (kind === 'Deployment' && spec === undefined && later !== 'grow')
  return isPaced && owed >= Math.max(1, Math.floor(wanted / 4)) ? 'takes more than a rolling update would' : undefined
}
