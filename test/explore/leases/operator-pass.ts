/**
 * Runs one reconcile of the real lease controller (`src/controllers/lease`) over caches built from the world. The work queue and the retry
 * loop are left out, because each reconcile is a separate step.
 */

import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease, LeaseStatus } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { LeaseBinding } from '../../../src/api/v1alpha1/lease-binding.ts'
import {
  ACCESS_POLICIES,
  CLUSTER_INSTANCES,
  CLUSTER_LEASES,
  CLUSTER_POOLS,
} from '../../../src/api/v1alpha1/resources.ts'
import type { ControllerDeps } from '../../../src/controllers/deps.ts'
import { Binder } from '../../../src/controllers/lease/binder.ts'
import { executeLease } from '../../../src/controllers/lease/execute.ts'
import { observeLease } from '../../../src/controllers/lease/observe.ts'
import type { LeaseAction } from '../../../src/core/lease/action.ts'
import type { LeaseObserved } from '../../../src/core/lease/observed.ts'
import { planLease } from '../../../src/core/lease/plan-lease.ts'
import type { Plan } from '../../../src/core/plan.ts'
import { isKubeError } from '../../../src/kube/errors.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { StatusPrunedError } from '../../../src/kube/pruned-status.ts'
import { encodeLeaseStatus } from '../pools/encode-status.ts'
import { crdProblemOf, reported } from '../pools/pruning.ts'
import { UNORDERED } from '../unordered.ts'
import { cacheOf } from './cache.ts'
import { type Fault, openSession, type Request, type Session } from './session.ts'
import {
  hasToken,
  keyOf,
  NAMESPACE,
  type Objects,
  type Operator,
  ofKind,
  placesOf,
  type Suspended,
  viewOf,
  type World,
  withOperator,
} from './world.ts'

export interface Ran {
  readonly world: World
  /** The writes of this run. The run can be interrupted at each of them. */
  readonly writes: readonly Request[]
  /** The remaining work, if the reconcile was paused. */
  readonly suspended?: Suspended
  readonly requeueAfterMs?: number | undefined
}

export interface Begin {
  readonly about: string
  /** A paused reconcile to resume, instead of starting a new one. */
  readonly from?: Suspended | undefined
  readonly fault?: Fault
}

/** Memoizes reconciles with fresh caches, whose result depends only on the objects and the time. */
const passed = new WeakMap<Objects, Map<string, Ran>>()

export async function runLeasePass(start: World, at: number, begin: Begin): Promise<Ran> {
  const operator = start.operators[at] as Operator
  if (begin.from !== undefined || operator.lag !== undefined || start.pruning !== undefined)
    return await run(start, at, begin)
  const { about, fault } = begin
  const key = [at, about, fault?.kind, fault?.write, start.now, operator.pass?.about, operator.pass?.next.verb].join()
  const known = passed.get(start.objects) ?? new Map<string, Ran>()
  passed.set(start.objects, known)
  const before = known.get(key)
  const ran = before ?? (await run(start, at, begin))
  if (before === undefined) known.set(key, ran)
  if (ran.world.objects === start.objects) return { ...ran, world: start }
  const { objects, serial, used, violations } = ran.world
  return { ...ran, world: { ...start, objects, serial, used, violations } }
}

async function run(start: World, at: number, { about, from, fault }: Begin): Promise<Ran> {
  const operator = start.operators[at] as Operator
  const seen = from?.seen ?? viewOf(start, operator)
  const before = from === undefined ? settledBefore(start, seen, about) : undefined
  if (before !== undefined) return { world: start, writes: [], requeueAfterMs: before.requeueAfterMs }
  const serial = from?.serial ?? start.serial
  const session = openSession(start, from?.answers, fault)
  const deps = depsOf(start, session, seen, `${serial}-${at}-${about}`)
  const binder = new Binder(deps)
  // A choice that another reconcile of the same process is currently writing already counts.
  const choosing = from === undefined ? choosingNow(operator, seen) : undefined
  if (choosing !== undefined)
    binder.whileWriting(choosing.lease, choosing.member, () => new Promise(noRequest)).catch(givesUp)

  let thought: { readonly observed: LeaseObserved; readonly plan: Plan<LeaseAction, LeaseStatus> } | undefined
  let result: string | undefined
  const whole = (async () => {
    const lease = deps.caches.leases.get(NAMESPACE, about)
    if (lease === undefined) return
    const observed = await observeLease(deps, { binder }, lease)
    const now = deps.clock.now()
    const plan = planLease(observed, now)
    thought = { observed, plan }
    result = await executeLease({ deps, binder, observed, now, lease: observed.lease }, plan).catch(whenPruned)
  })()
  const ended = await Promise.race([whole.then(noRequest, givesUp), session.stopped])
  const after = remembered(session, operator, { result, thought })
  const written = result === 'pruned' ? reported(session.world()) : session.world()
  const world = after === operator ? written : withOperator(written, at, after)
  if (world === start && ended === undefined && session.writes.length === 0)
    settle(start, seen, about, thought?.plan.requeueAfterMs)
  const rest = ended === undefined || thought === undefined ? undefined : restOf(thought, session, start.now)
  return {
    world,
    writes: session.writes,
    requeueAfterMs: thought?.plan.requeueAfterMs,
    ...(ended === undefined || rest === undefined
      ? {}
      : { suspended: { about, seen, serial, answers: session.answers, next: ended, ...rest } }),
  }
}

interface Settled {
  readonly inputs: readonly unknown[]
  readonly requeueAfterMs: number | undefined
}

/** A reconcile of a bound lease reads only that lease, its member, its token and its places. With the same inputs, a no-op stays a no-op. */
const settled = new WeakMap<ClusterLease, Settled>()

function settledBefore(world: World, seen: Objects, name: string): Settled | undefined {
  const lease = seen.get(keyOf('clusterleases', name)) as ClusterLease | undefined
  const before = lease === undefined ? undefined : settled.get(lease)
  if (lease === undefined || before === undefined) return undefined
  return inputsOf(world, seen, lease).every((input, at) => input === before.inputs[at]) ? before : undefined
}

function settle(world: World, seen: Objects, name: string, requeueAfterMs: number | undefined): void {
  const lease = seen.get(keyOf('clusterleases', name)) as ClusterLease | undefined
  if (lease?.status?.phase === 'Bound') settled.set(lease, { inputs: inputsOf(world, seen, lease), requeueAfterMs })
}

function inputsOf(world: World, seen: Objects, { metadata, status }: ClusterLease): unknown[] {
  const member = keyOf('clusterinstances', status?.binding?.instance.name ?? '')
  const own = keyOf('clusterleases', metadata.name ?? '')
  return [
    world.now,
    world.pruning,
    seen.get(member),
    world.objects.get(member),
    world.objects.get(own),
    hasToken(seen, metadata.uid),
    placesOf(seen, metadata.uid).length,
  ]
}

function whenPruned(error: unknown): 'pruned' {
  if (error instanceof StatusPrunedError) return 'pruned'
  throw error
}

const noRequest = (): undefined => undefined

/** A reconcile ends early if the API server refuses a request. Any other error is a defect in the code or in this harness. */
function givesUp(error: unknown): undefined {
  if (!isKubeError(error)) throw error
}

interface Thought {
  readonly observed: LeaseObserved
  readonly plan: Plan<LeaseAction, LeaseStatus>
}

/** Returns the remaining work of a reconcile, and the versions that it still relies on. */
function restOf(
  { observed, plan }: Thought,
  { answers, known }: Session,
  now: number,
): Pick<Suspended, 'rest' | 'fences'> {
  const kinds = plan.actions.map(({ kind }) => kind).join()
  const own = known.filter(({ plural }) => plural === 'clusterleases').at(-1)?.object ?? observed.lease
  const reserved = plan.actions.flatMap((action) =>
    action.kind === 'ReserveInstance'
      ? [{ key: keyOf('clusterinstances', action.name), version: action.resourceVersion }]
      : [],
  )
  const left = plan.actions.flatMap((action) =>
    action.kind === 'LeavePlace'
      ? [{ key: keyOf('configmaps', action.place.metadata.name), version: action.place.metadata.resourceVersion }]
      : [],
  )
  const taken = plan.actions.map((action) => (action.kind === 'TakePlace' ? action.place.metadata.name?.at(-1) : ''))
  return {
    rest: `${answers.length}:${kinds}${taken.join('')}:${encodeLeaseStatus(plan.status, now)}`,
    fences: [
      { key: keyOf('clusterleases', observed.lease.metadata.name ?? ''), version: own.metadata.resourceVersion },
      ...reserved,
      ...left,
    ],
  }
}

/** Returns the operator's memory after the reconcile. A cache that does not lag has nothing to remember. */
function remembered(
  { known }: Session,
  operator: Operator,
  { result, thought }: { readonly result: string | undefined; readonly thought: Thought | undefined },
): Operator {
  const { lag, gone } = operator
  const { uid = '', finalizers = [] } = thought?.observed.lease.metadata ?? {}
  const last = thought?.plan.actions.some(({ kind }) => kind === 'RemoveFinalizer') ?? false
  const ended = result === 'gone' && (finalizers.length === 0 || last)
  if (lag === undefined) return operator
  const next = ended && lag.kind === 'clusterleases' ? { ...operator, gone: [...gone, uid] } : operator
  const own = known.filter(({ plural }) => plural === lag.kind)
  return own.length === 0 ? next : { ...next, lag: { ...lag, seen: own.reduce(overlaid, lag.seen) } }
}

/** Overlays the operator's own write on the cached object. The creation or deletion of a token or a place is remembered too. */
function overlaid(seen: Objects, { plural, object, gone }: Session['known'][number]): Objects {
  const key = keyOf(plural, object.metadata.name ?? '')
  const cached = seen.get(key)
  const next = new Map(seen)
  if (plural === 'secrets' || plural === 'configmaps') {
    if (gone) next.delete(key)
    else next.set(key, object)
    return next
  }
  if (gone || cached?.metadata.uid !== object.metadata.uid) return seen
  return next.set(key, object)
}

/** Returns the choice of a member that a suspended pass of this process is writing, as an intent or as a reservation. */
function choosingNow({ pass }: Operator, seen: Objects) {
  if (pass?.next.verb !== 'patch') return undefined
  const { status } = pass.next.body as { status?: { binding?: Partial<LeaseBinding>; phase?: string } }
  const name = status?.phase === 'Bound' ? undefined : status?.binding?.instance?.name
  const lease = seen.get(keyOf('clusterleases', pass.about)) as ClusterLease | undefined
  const member = seen.get(keyOf('clusterinstances', name ?? '')) as ClusterInstance | undefined
  return lease && member && { lease, member }
}

function depsOf(world: World, { client }: Session, seen: Objects, id: string): ControllerDeps {
  const { now } = world
  const members = ofKind(seen, 'clusterinstances')
  const deps = {
    client,
    caches: {
      leases: cacheOf(seen, CLUSTER_LEASES),
      instances: cacheOf(seen, CLUSTER_INSTANCES),
      pools: cacheOf(seen, CLUSTER_POOLS),
      policies: cacheOf(seen, ACCESS_POLICIES),
      secrets: cacheOf(seen, SECRETS),
      places: cacheOf(seen, CONFIG_MAPS),
    },
    // Every member passes its probes.
    probes: new Map(members.map(({ metadata }) => [metadata.uid ?? '', { healthy: true, at: now }])),
    // All processes share one clock and none starts listening late, so a lease's recorded last use is accurate.
    activity: { heardAt: noRequest, interrupted: noRequest, resumed: noRequest },
    departures: UNORDERED,
    crdGuard: { problem: () => crdProblemOf(world.pruning) },
    backends: new Map(),
    clock: { now: () => now, monotonic: () => 0, after: () => Promise.resolve(), setTimer: () => noRequest },
    log: silentLog,
    random: { uuid: () => id, hex: () => id },
  }
  return deps as unknown as ControllerDeps
}
