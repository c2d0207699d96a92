/** Runs one scenario: the real operator, workload controllers and simulated nodes, all on one virtual clock. */

import { CONFIG_MAPS, NAMESPACES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { withManagedClusterDefaults, withNodeOperationDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { demoMachines, demoNodes } from '../../../src/cli/local-kobe/demo-nodes.ts'
import { checkWorkers } from '../../../src/controllers/cluster/check-cluster.ts'
import type { AsyncCheck } from '../../../src/controllers/cluster/health/check.ts'
import type { ClusterCheck } from '../../../src/core/nodes/preview/cluster-check.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { startSimulatedWorld, WORLD_CONTROLLERS } from '../../../src/embedded-kubernetes/simulation/world.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { type Log, silentLog } from '../../../src/kube/log.ts'
import { createCaches, startCaches } from '../../../src/operator/caches.ts'
import { createControllerDeps, runControllers } from '../../../src/operator/controllers.ts'
import { startSimulatedCloud } from '../../../src/providers/simulated/cloud.ts'
import { dataOf } from '../../../src/providers/simulated/machine-map.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { FakeClock } from '../../support/fakes/fake-clock.ts'
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import { startActivity } from './activity.ts'
import { FakeApiServer, hasLostPower, isReady, type Stored } from './api-server.ts'
import { liftScriptTimeouts, SERVICE_CHECK } from './bad-signal.ts'
import type { Uses } from './exemptions.ts'
import { bindZonalVolume, startCloudAutoscaler } from './full-nodes.ts'
import { Observer, type Verdict } from './observer.ts'
import { Outages } from './outages.ts'
import { runCommand } from './run-command.ts'
import { type App, appsOf, autoscales, forcesDrains, type Scenario, soakTimeOf } from './scenario.ts'
import { Silence } from './silence.ts'
import { DATABASES, Tenants } from './tenants.ts'
import { chosenWorkers, isReplaced, profileOf } from './ways.ts'

const namespace = 'kobe-system'
export const CLUSTER = { name: 'messy', namespace }
export const MACHINES = { name: 'machines', namespace }
const VERSION = 'v1.36.9'
export const MINUTE_MS = 60_000

/** While nothing changes, time jumps by this much, because most of a run would otherwise be polling until a deadline. */
const IDLE_MS = 30_000

const OPERATIONS: Partial<Record<Scenario['operation'], (scenario: Scenario) => object>> = {
  restart: () => ({ type: 'Rollout', restart: { id: 'messy' } }),
  rotation: () => ({ type: 'Rollout', strategy: 'Replace' }),
  'rotation-without-surge': () => ({ type: 'Rollout', strategy: 'Replace', maxSurge: 0 }),
  upgrade: () => ({ type: 'Upgrade', version: VERSION }),
  'scale-down': (scenario) => ({ type: 'Scale', group: 'workers', nodes: chosenWorkers(scenario) }),
}

function renderCluster(scenario: Scenario): object {
  const { operation, maxUnavailable, ingredients } = scenario
  const settings = isReplaced(profileOf(scenario).fate) ? { image: 'v2' } : {}
  const control = operation === 'upgrade' ? [{ name: 'control', type: 'control' as const }] : []
  const soakTime = soakTimeOf(scenario)
  return withManagedClusterDefaults({
    metadata: CLUSTER,
    spec: {
      connection: { inCluster: true },
      provider: { type: 'simulated', simulated: { configMap: MACHINES.name } },
      nodeGroups: [...control, { name: 'workers', type: 'worker', settings, maxUnavailable }],
      ...(ingredients.some(({ dead }) => dead) && { repair: { unreadyWorkers: 'CountInGroup' } }),
      ...(ingredients.some(({ hook }) => hook) && { hooks: [{ name: 'check', when: 'AfterNode', image: 'check' }] }),
      ...(ingredients.some(({ degradesPods }) => degradesPods) && { healthChecks: [SERVICE_CHECK] }),
      drain: { ...(autoscales(scenario) && { makeRoom: {} }), ...(forcesDrains(scenario) && { onTimeout: 'Force' }) },
      ...(soakTime && { pace: { soakTime } }),
    },
  })
}

interface World {
  readonly scenario: Scenario
  readonly api: FakeApiServer
  readonly clock: FakeClock
  readonly log: Log
  readonly silence?: Silence
  /** Answers the health checks of type `command`, which stand in for any check that takes time. */
  readonly commands?: { answer?: AsyncCheck }
}

/** Returns a function that kills it. `others` holds the APIs of further clusters, by name. */
export function startOperator(
  { scenario, api, clock, log, silence = new Silence(clock), commands }: World,
  others: Record<string, FakeApiServer> = {},
): () => void {
  const life = new AbortController()
  const direct = api.client((type) => {
    if (life.signal.aborted) throw new KubeError('Unreachable', 'the process is dead')
    if (type?.plural === DATABASES.plural && !scenario.readsOwners)
      throw new KubeError('Forbidden', 'databases is forbidden', { status: 403 })
  })
  const client = silence.around(api.reportingDeletions(direct))
  const caches = createCaches({ client, namespace, clock, log })
  const clientOf = ({ metadata }: Stored) => others[metadata.name]?.client()
  const runCheckCommand: AsyncCheck = async (...call) => await commands?.answer?.(...call)
  const deps = createControllerDeps({
    client,
    clientOf,
    caches,
    identity: 'judge',
    backends: [],
    clock,
    log,
    runCheckCommand,
  })
  startCaches(caches, life.signal)
    .then(() => runControllers(deps, life.signal))
    .catch((err: unknown) => log.error({ err }, 'the operator has crashed'))
  return () => life.abort()
}

/** Nothing needs stopping afterwards: every part waits on the clock, which is dropped. `mutate` may change each new pod. */
export async function startCluster({ scenario, api, clock }: World, mutate?: (pod: Stored) => void): Promise<Tenants> {
  const client = api.client()
  const size = { control: scenario.operation === 'upgrade' ? 3 : 0, workers: scenario.workers, etcd: 0 }
  const dead = scenario.ingredients.flatMap(({ dead }) => (dead ? `worker-${dead}` : []))
  const cordoned = scenario.ingredients.flatMap(({ cordoned }) => (cordoned ? `worker-${cordoned}` : []))
  for (const name of ['default', 'kube-system', namespace]) api.create(NAMESPACES, { metadata: { name } })
  const annotations = { [CLOUD_ANNOTATIONS.startTime]: '20s', [CLOUD_ANNOTATIONS.neverReturns]: dead.join() }
  api.create(CONFIG_MAPS, { metadata: { ...MACHINES, annotations }, data: dataOf(demoMachines(size)) })
  const controllers = WORLD_CONTROLLERS.filter((name) => name !== 'endpointslice')
  await startSimulatedWorld({
    client,
    clock,
    controllers,
    nodes: demoNodes(size),
    // A jump in time must not make a node's Lease look expired. The operator reads the renewals of `node-leases.ts` instead.
    timings: { leaseRenewMs: 35_000, nodeGraceMs: 40_000 + IDLE_MS },
  })
  await startSimulatedCloud({ client, clock, configMap: MACHINES })
  await clock.advance(5_000)
  for (const name of dead)
    api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.neverReady]: 'true' } } })
  for (const name of cordoned) api.patch(NODES, { name }, { spec: { unschedulable: true } })
  const statusDelay = scenario.ingredients.find((one) => one.statusDelay)?.statusDelay
  for (const { metadata } of statusDelay ? api.all(NODES) : [])
    api.patch(NODES, metadata, { metadata: { annotations: { [NODE_ANNOTATIONS.statusDelay]: statusDelay } } })
  for (const number of scenario.ingredients.flatMap(({ slowWorker }) => slowWorker ?? []))
    api.patch(
      NODES,
      { name: `worker-${number}` },
      { metadata: { annotations: { [NODE_ANNOTATIONS.bootDelay]: '130s' } } },
    )
  await clock.advance(5_000)
  const tenants = new Tenants(api, clock, scenario)
  const { admit } = api
  api.admit = (pod) => {
    admit(pod)
    mutate?.(pod)
  }
  if (autoscales(scenario)) bindZonalVolume(api, 'b')
  tenants.install()
  await clock.advance((dead.length > 0 ? 11 : 3) * MINUTE_MS)
  if (profileOf(scenario).driver === 'operator') api.create(MANAGED_CLUSTERS, renderCluster(scenario))
  tenants.begin()
  startActivity(api, clock, appsOf(scenario))
  const wanted = { image: isReplaced(profileOf(scenario).fate) ? 'v2' : 'v1', kubernetesVersion: VERSION }
  // The observer would take the evictions of a consolidation for Kobe's.
  if (autoscales(scenario)) startCloudAutoscaler({ api, clock }, wanted, { consolidates: false })
  return tenants
}

/** A frozen rotation is cancelled, and its freeze is lifted before a repeat, as its owner would do. */
async function operate({ scenario, api, clock }: World, name: string, more: object) {
  const ref = { name, namespace }
  const spec = {
    type: 'Rollout' as const,
    clusterRef: { name: CLUSTER.name },
    ...OPERATIONS[scenario.operation]?.(scenario),
    ...more,
  }
  for (const { metadata } of api.all(CONFIG_MAPS))
    if (metadata.labels?.[Label.trigger] === 'freeze') api.delete(CONFIG_MAPS, metadata)
  api.create(NODE_OPERATIONS, withNodeOperationDefaults({ metadata: ref, spec }))
  const deadline = clock.now() + (120 + scenario.workers * 20) * MINUTE_MS
  let changedAt = clock.now()
  api.listeners.push(({ object }) => {
    if (['Pod', 'ManagedCluster', 'ConfigMap'].includes(object.kind)) changedAt = clock.now()
  })
  let frozen = ''
  for (;;) {
    // A jump would pass over the seconds in which only its Lease tells that a node has lost power.
    const isIdle =
      clock.now() - changedAt > IDLE_MS && !api.all(NODES).some((node) => hasLostPower(node) && isReady(node))
    // To a check that soaks, a jump is a time without results, after which its soak has to start again.
    const isSoaking = /must pass until|whether that has helped/.test(
      JSON.stringify(api.get(NODE_OPERATIONS, ref).status ?? {}),
    )
    await (isIdle && !isSoaking ? clock.skip(IDLE_MS) : clock.advance(5_000))
    const { phase = 'Pending', message = '', finishedAt } = api.get(NODE_OPERATIONS, ref).status ?? {}
    if (phase === 'Frozen') frozen ||= message
    if (phase === 'Frozen') api.patch(NODE_OPERATIONS, ref, { spec: { cancel: true } })
    if (finishedAt && api.get(MANAGED_CLUSTERS, CLUSTER).status.operation === undefined)
      return { phase, message, frozen }
    if (clock.now() > deadline) throw new Error(`seed ${scenario.seed}: the operation does not end: ${message}`)
  }
}

/** Each tenant acts once, a few seconds after its pods are back. The owner of a DaemonSet acts when the first node is. */
function scheduleTenants(
  { scenario, api, clock }: World,
  tenants: Tenants,
  observer: Observer,
  outages: Outages,
): void {
  const waiting = new Set(appsOf(scenario).filter(({ later }) => later))
  const act = (app: App): void => {
    if (!waiting.delete(app)) return
    const { isUnattended } = outages
    clock.setTimer(7_000, () => {
      observer.tenantChanges(app, isUnattended || outages.isUnattended)
      tenants.change(app)
    })
  }
  observer.onRecovery = act
  const changeDaemons = (): void => {
    for (const app of waiting) if (app.kind === 'DaemonSet') act(app)
  }
  // A run stores no NodeOperation, so its nodes have to tell when the first one is done.
  const isRun = profileOf(scenario).driver === 'run'
  if (isRun) observer.course.onTarget.push(changeDaemons)
  api.listeners.push(({ type, object }) => {
    const isRetired = isRun && object.kind === 'Node' && type === 'DELETED'
    if (isRetired || (object.kind === 'NodeOperation' && object.status?.counts?.done)) changeDaemons()
  })
}

async function startWorld(world: Required<World>) {
  const { scenario, api, clock, silence } = world
  const tenants = await startCluster(world)
  let kill = startOperator(world)
  await clock.advance(5_000)
  const observer = new Observer(api, clock, scenario)
  const outages = new Outages(api, clock, appsOf(scenario), silence)
  scheduleTenants(world, tenants, observer, outages)
  for (const { silences } of scenario.ingredients) if (silences) silence.schedule(api, silences)
  const restartOperator = (): void => {
    kill()
    outages.operatorDies()
    kill = startOperator(world)
  }
  for (const seconds of scenario.ingredients.flatMap(({ killOperatorAt = [] }) => killOperatorAt))
    clock.setTimer(seconds * 1000, restartOperator)
  let attempts = 0
  /** The status of the latest operation. */
  const status = (): Stored => api.get(NODE_OPERATIONS, { name: `attempt-${attempts}`, namespace }).status
  return {
    ...{ api, clock, tenants, status, verdicts: observer.verdicts },
    observer,
    outages,
    badChange: observer.badChange,
    faults: observer.faults,
    commands: world.commands,
    log: world.log,
    restartOperator,
    stopOperator: () => kill(),
    check: () => checkWorkers(api.client(), clock),
    /** Runs the scenario's operation to its end, and has it judged. */
    async operate(spec: object = {}, check?: ClusterCheck) {
      const { frozen, ...result } = await operate(world, `attempt-${++attempts}`, spec)
      const undone = observer.undone()
      if (check) observer.foresaw(check, result)
      observer.ended(status(), frozen)
      for (const message of outages.untruths(status(), observer.accepts))
        observer.verdicts.push({ kind: 'Untruth', message })
      return { ...result, undone }
    },
  }
}

export type MessyWorld = Awaited<ReturnType<typeof startWorld>>
type Trace = (line: string) => void

/** `trace` gets a line for each eviction, cordon and change of the operation's message. */
export async function inWorld<T>(
  scenario: Scenario,
  act: (world: MessyWorld) => Promise<T>,
  trace?: Trace,
): Promise<T> {
  const clock = new FakeClock()
  const api = new FakeApiServer(clock)
  const say = (text: string): void => trace?.(`${String(Math.round(clock.monotonic() / 1000)).padStart(6)}s ${text}`)
  const bugs: unknown[] = []
  const error = ({ err }: { err?: unknown }): void => {
    if (err instanceof TypeError || err instanceof RangeError) bugs.push(err)
  }
  const log: Log = { ...silentLog, error, child: () => log }
  if (trace) api.listeners.push((change) => traceChange(change, say))
  // Controllers take their jitter from here.
  const { random } = Math
  Math.random = seededRandom(scenario.seed)
  const restoreTimeouts = liftScriptTimeouts()
  try {
    const world = await startWorld({ scenario, api, clock, log, silence: new Silence(clock), commands: {} })
    // Node keeps a combined abort signal alive until it is aborted, and its listeners would keep the whole world.
    const result = await act(world).finally(world.stopOperator)
    if (bugs.length > 0) throw new Error(`seed ${scenario.seed}: a controller has thrown`, { cause: bugs[0] })
    return result
  } finally {
    Math.random = random
    restoreTimeouts()
  }
}

/** The uses of the observer's exemptions are added to `uses`. */
export function runScenario(scenario: Scenario, trace?: Trace, uses: Uses = {}): Promise<Verdict[]> {
  const { repeats, mends } = scenario
  const run = async ({ clock, check, operate, tenants, observer, verdicts }: MessyWorld): Promise<Verdict[]> => {
    for (let repeat = 0; repeat <= repeats && verdicts.length === 0; repeat++) {
      if (repeat > 0 && repeat === repeats && mends) {
        tenants.mend()
        await clock.advance(observer.mend())
      }
      const isChecked = repeat === 0 && scenario.operation === 'restart'
      if ((await operate({}, isChecked ? await check() : undefined)).phase === 'Succeeded') break
    }
    return verdicts
  }
  const act = (world: MessyWorld): Promise<Verdict[]> => {
    world.observer.uses = uses
    return profileOf(scenario).driver === 'run' ? runCommand(world, scenario, trace) : run(world)
  }
  return inWorld(scenario, act, trace)
}

function traceChange({ type, object, old }: Stored, say: (text: string) => void): void {
  const { kind, metadata, spec, status } = object
  if (type === 'EVICTED') say(`${metadata.name} is evicted from ${spec.nodeName}`)
  else if (kind === 'Node' && spec?.unschedulable !== old?.spec?.unschedulable)
    say(`${metadata.name} is ${spec?.unschedulable ? 'cordoned' : 'uncordoned'}`)
  else if (kind === 'Node' && type !== 'MODIFIED') say(`${metadata.name} ${type === 'ADDED' ? 'joins' : 'is deleted'}`)
  else if (kind === 'NodeOperation' && status?.message !== old?.status?.message)
    say(`${metadata.name}: ${status?.phase}: ${status?.message}`)
}
