/** The rules of `planPool`, each as a check of one plan. They cover only what a rule promises, not how the planner counts internally. */

import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { PoolStatus } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { Plan } from '../../../src/core/plan.ts'
import type { PoolAction } from '../../../src/core/pool/action.ts'
import type { PoolObserved } from '../../../src/core/pool/observed.ts'
import { isChanged, momentOf } from './encode-status.ts'
import { isWithdrawn, resultViolations } from './revisions.ts'
import { scheduleViolations, withSizeInForce } from './schedule.ts'
import { isGolden, isShelved } from './snapshots.ts'

const CREATING_TIMEOUT_MS = 600_000

type Recycle = Extract<PoolAction, { kind: 'RecycleInstance' }>

interface Case {
  readonly observed: PoolObserved
  readonly now: number
  readonly status: PoolStatus
  readonly recycles: readonly Recycle[]
  readonly creates: ReadonlyArray<Extract<PoolAction, { kind: 'CreateInstance' }>>
  readonly hash: string
  readonly inBackoff: boolean
  readonly warm: number
  readonly ceiling: number
  readonly surge: number
  readonly maxRecycling: number
  readonly readyMembers: readonly ClusterInstance[]
  readonly queue: number
  /** A golden member has a cluster or is being created. Other members may wait for it. */
  readonly hasGolden?: boolean
}

type Rule = (given: Case) => ReadonlyArray<string | false>

export function planViolations(seen: PoolObserved, plan: Plan<PoolAction, PoolStatus>, now: number): string[] {
  const members = seen.instances.filter((instance) => !isGolden(instance))
  const pool = withSizeInForce(seen.pool, plan.status)
  const observed = { ...seen, pool, instances: members.map((instance) => asItIs(instance, seen)) }
  const actions = plan.actions.filter((action) => action.kind !== 'CreateInstance' || !action.origin?.golden)
  const hasGolden =
    actions.length < plan.actions.length || seen.instances.some((one) => isGolden(one) && !isShelved(one))
  const given = { ...caseOf(observed, { ...plan, actions }, now), hasGolden }
  const always = [
    ...bucketsAddUp(given),
    ...phaseFits(given),
    ...resultViolations(seen, plan.status),
    ...scheduleViolations(seen.pool, plan.status, now),
  ]
  const { metadata } = observed.pool
  const rules = metadata.deletionTimestamp === undefined && (metadata.finalizers ?? []).length > 0 ? RULES : []
  return [...always, ...rules.flatMap((rule) => rule(given))].filter((message) => message !== false)
}

function caseOf(observed: PoolObserved, plan: Plan<PoolAction, PoolStatus>, now: number): Case {
  const { pool, specHash } = observed
  const { scaling, size, upgradePolicy } = pool.spec
  const warm = scaling?.minReady ?? size
  return {
    observed,
    now,
    status: plan.status,
    recycles: plan.actions.filter((action) => action.kind === 'RecycleInstance'),
    creates: plan.actions.filter((action) => action.kind === 'CreateInstance'),
    hash: specHash.state === 'known' ? specHash.hash : '',
    inBackoff: now < (momentOf(plan.status.nextAttemptAt ?? '') ?? 0),
    warm,
    ceiling: scaling?.maxClusters ?? size + 10,
    surge: warm === 0 ? 0 : (upgradePolicy?.maxSurge ?? 1),
    maxRecycling: plan.status.pause && !plan.status.pin ? 0 : (upgradePolicy?.maxRecycling ?? 1),
    readyMembers: observed.instances.filter(
      (instance) => phaseOf(instance) === 'Ready' && !isWithdrawn(plan.status, instance),
    ),
    queue: observed.leases.filter(
      ({ metadata, status }) =>
        (status?.phase ?? 'Pending') === 'Pending' &&
        !status?.binding &&
        metadata.deletionTimestamp === undefined &&
        !observed.instances.some((one) => one.status?.phase === 'Leased' && one.status.leaseRef?.uid === metadata.uid),
    ).length,
  }
}

/** Ignores a phase that was changed by hand: a member with a bound lease is leased, and a used member is being recycled. */
function asItIs(instance: ClusterInstance, { leases }: PoolObserved): ClusterInstance {
  const { status, metadata } = instance
  if (status === undefined || status.phase === 'Recycling') return instance
  const isHeld = leases.some(
    (lease) => lease.status?.phase === 'Bound' && lease.status.binding?.instance.uid === metadata.uid,
  )
  if (isHeld) return { ...instance, status: { ...status, phase: 'Leased' } }
  return isChanged(status) ? { ...instance, status: { ...status, phase: 'Recycling' } } : instance
}

/** Returns the effective phase: Leased if the member has a lease, and Recycling if it is being deleted. */
function phaseOf({ metadata, status }: ClusterInstance): string {
  const phase = status?.phase ?? 'Creating'
  if (phase === 'Recycling' || phase === 'Quarantined') return phase
  if (phase === 'Leased' || status?.leaseRef || status?.binding) return 'Leased'
  return metadata.deletionTimestamp === undefined ? phase : 'Recycling'
}

const goes = (given: Case, { metadata }: ClusterInstance): Recycle | undefined =>
  given.recycles.find(({ uid }) => uid === metadata.uid)

const isDrifted = (given: Case, { status }: ClusterInstance): boolean =>
  status?.specHash !== undefined && status.specHash !== given.hash

const sinceOf = ({ metadata, status }: ClusterInstance): number =>
  momentOf(status?.stateSince ?? metadata.creationTimestamp ?? '') ?? 0

const isBlocked = ({ status }: ClusterInstance): boolean =>
  status?.conditions?.some(({ type, reason }) => type === 'Provisioned' && reason === 'Unschedulable') ?? false

const isStuck = (given: Case, instance: ClusterInstance): boolean =>
  phaseOf(instance) === 'Creating' && !isBlocked(instance) && given.now - sinceOf(instance) > CREATING_TIMEOUT_MS

function bucketsAddUp({ status, observed }: Case): string[] {
  const sum = status.ready + status.leased + status.creating + status.recycling + status.unhealthy + status.quarantined
  return sum === observed.instances.length ? [] : [`I3: the buckets add up to ${sum} of ${observed.instances.length}`]
}

function phaseFits({ status, inBackoff, observed, warm, queue, readyMembers }: Case): Array<string | false> {
  const usable = readyMembers.length + status.leased
  const floor = observed.pool.spec.upgradePolicy?.minReadyDuringUpgrade ?? warm
  const enough = usable >= Math.min(floor, warm, observedCeiling(observed)) && queue === 0 && status.quarantined === 0
  if (observed.instances.some((instance) => instance.status?.phase === 'Quarantined'))
    return [(status.phase !== 'Quarantined' || status.quarantined === 0) && `Quarantine: the pool is ${status.phase}`]
  const failing = (status.consecutiveFailures ?? 0) >= 3 && usable === 0 && status.fallback === undefined
  const idle = observed.instances.length === 0 && warm === 0 && queue === 0
  const expected = failing ? 'Failing' : inBackoff ? 'Backoff' : idle ? 'Idle' : undefined
  return [
    expected !== undefined && status.phase !== expected && `Phase: ${status.phase} instead of ${expected}`,
    expected === undefined &&
      ['Failing', 'Backoff', 'Idle'].includes(status.phase ?? '') &&
      `Phase: ${status.phase} without cause`,
    status.upgrade !== undefined &&
      expected === undefined &&
      enough &&
      status.phase !== 'Healthy' &&
      `Phase: ${status.phase} in a normal upgrade`,
    status.upgrade !== undefined && status.phase === 'ScalingDown' && 'Phase: an upgrade shows as ScalingDown',
    status.phase === 'Healthy' &&
      status.upgrade === undefined &&
      usable < warm &&
      usable < observedCeiling(observed) &&
      `Phase: Healthy with ${usable} of ${warm}`,
  ]
}

const observedCeiling = ({ pool }: PoolObserved): number => pool.spec.scaling?.maxClusters ?? pool.spec.size + 10

const ownWritesUnseen: Rule = ({ observed, creates, recycles, ...given }) => [
  !observed.expectationsMet && creates.length > 0 && 'R0: a create while own writes are not seen',
  !observed.expectationsMet &&
    recycles.some(
      ({ reason, cause }) => reason === 'scale_down' || (reason === 'spec_drift' && cause === 'DriftedReady'),
    ) &&
    `R0: a member is counted away while own writes are not seen (${given.queue})`,
]

const unhealthyGo: Rule = (given) =>
  given.observed.instances
    .filter((instance) => ['Unhealthy', 'Failed'].includes(phaseOf(instance)))
    .map((instance) => goes(given, instance) === undefined && 'R1: an unhealthy member stays')

/** Whether the upgrade is paused, is held or has failed. */
const isHalted = ({ pause, conditions = [] }: PoolStatus): boolean =>
  pause !== undefined || conditions.some(({ reason }) => reason === 'UpgradeHeld' || reason === 'UpgradeFailed')

/** Whether a member, or the action that creates one, has the current template and gates. */
const isCurrent = ({ hash, status }: Case, stamp: { specHash?: string; gates?: string } | undefined): boolean =>
  stamp?.specHash === hash && stamp.gates === status.currentGates

const backoffHolds: Rule = ({ inBackoff, creates, recycles, status }) => [
  inBackoff && creates.some(({ specHash }) => specHash !== status.fallback?.specHash) && 'R2: a create in backoff',
  inBackoff &&
    recycles.some(
      ({ reason, cause }) =>
        cause !== 'Withdrawn' && (reason === 'spec_drift' || (reason === 'scale_down' && !isHalted(status))),
    ) &&
    'R2: a recycle in backoff',
]

const driftedCreatingGoes: Rule = (given) =>
  given.observed.instances
    .filter((instance) => phaseOf(instance) === 'Creating' && isDrifted(given, instance) && !given.inBackoff)
    .filter(({ status }) => status?.specHash !== given.status.fallback?.specHash)
    .map((instance) => goes(given, instance) === undefined && 'R3: a drifted Creating member stays')

const driftedReadyGoesInOrder: Rule = (given) => {
  const drifted = given.readyMembers.filter((instance) => isDrifted(given, instance))
  const going = given.readyMembers.filter((instance) => goes(given, instance)?.reason === 'spec_drift')
  const chosen = new Set(
    given.observed.leases.flatMap(({ status }) =>
      status?.phase === 'Pending' ? (status.binding?.instance.uid ?? []) : [],
    ),
  )
  const broken = ({ status }: ClusterInstance): number =>
    status?.specHash === given.status.workingSpecHash ? -1 : (status?.workloads?.notStarted.length ?? 0)
  const free = drifted.filter(({ metadata }) => !chosen.has(metadata.uid ?? '')).sort((a, b) => broken(b) - broken(a))
  return [
    going.length > given.maxRecycling &&
      `R4: ${going.length} drifted members go in one pass, at most ${given.maxRecycling} may`,
    going.some((instance) => !isDrifted(given, instance)) && 'R4: a clean member goes for drift',
    going.some(({ metadata }) => chosen.has(metadata.uid ?? '')) &&
      'R4: a member that a lease has chosen goes for drift',
    going.some((instance, place) => instance !== free[place]) && 'R4: not the oldest goes first',
  ]
}

const stuckCreatingGoes: Rule = (given) => [
  given.observed.instances.some((instance) => isStuck(given, instance) && goes(given, instance) === undefined) &&
    'R5: a stuck Creating member stays',
  given.recycles.some(({ reason, uid }) => {
    const instance = given.observed.instances.find(({ metadata }) => metadata.uid === uid)
    return reason === 'stuck_creating' && instance !== undefined && !isStuck(given, instance)
  }) && 'R5: a Creating member goes before its time, or for want of a place',
]

const createsFit: Rule = (given) => {
  const { creates, observed, ceiling, warm, surge, queue, readyMembers, maxRecycling, inBackoff } = given
  const members = observed.instances.length
  const creating = observed.instances.filter((instance) => phaseOf(instance) === 'Creating')
  const staying = creating.filter((instance) => goes(given, instance) === undefined)
  const clean = staying.filter((instance) => !isDrifted(given, instance)).length
  const ready = readyMembers.filter((instance) => goes(given, instance) === undefined)
  const drifted = ready.filter((instance) => isDrifted(given, instance)).length
  const extra = maxRecycling === 0 ? 0 : Math.min(surge, drifted)
  const recent = observed.instances.filter((instance) => phaseOf(instance) === 'Leased').length
  // An upgrade or a first template that has had a setback is tried again, also in a pool that needs no member.
  const isOnTrial = given.status.upgrade ?? given.status.trial?.first
  const retry = isOnTrial && (given.status.consecutiveFailures > 0 || given.status.trial?.unstartedSince) ? 1 : 0
  // Edited gates are tried by one extra member.
  const trial = Number(
    given.status.upgrade !== undefined &&
      ![...ready, ...staying].some(({ status }) => isCurrent(given, status)) &&
      ready.some((one) => !isDrifted(given, one)),
  )
  const most = Math.max(
    retry,
    warm + Math.max(extra, trial) + queue + (observed.pool.spec.scaling === undefined ? 0 : recent),
  )
  // A member that a waiting lease has chosen no longer counts.
  const chosen =
    readyMembers.length > 0
      ? observed.leases.filter(({ status }) => status?.phase === 'Pending' && status.binding).length
      : 0
  const have = ready.length + clean
  const atOnce = observed.pool.spec.maxConcurrentCreates ?? observed.capabilities.maxConcurrentCreates
  const room = members < ceiling && !creating.some(isBlocked) && observed.expectationsMet && !inBackoff
  const highest = observed.pool.status?.highestIndex ?? 0
  // After repeated failures, a pool may go beyond the size at which they began by only one member.
  const limit = given.status.creationLimit
  const started = observed.instances.filter(({ status }) => status?.readySince !== undefined).length + staying.length
  const allowed = limit === undefined || limit.state === 'Lifted' ? Number.POSITIVE_INFINITY : limit.size + 1 - started
  return [
    creates.length > Math.max(0, allowed) &&
      `R25: ${creates.length} creates beside ${started} members, the limit is ${limit?.size}`,
    creates.length > 0 &&
      members + creates.length > ceiling &&
      `R6: ${members} members and ${creates.length} creates, the ceiling is ${ceiling}`,
    creates.length > 0 &&
      have + creates.length > most + chosen &&
      `R6: ${have} members and ${creates.length} creates, ${most} wanted`,
    creates.length === 0 &&
      room &&
      allowed > 0 &&
      !given.hasGolden &&
      staying.length < atOnce &&
      have < warm + extra + queue &&
      `R6: ${have} of ${warm + extra + queue} members and no create`,
    creates.length > 0 &&
      creating.some((instance) => isBlocked(instance) && goes(given, instance) === undefined) &&
      'R6: a create on a full host',
    creates.length > 0 && clean + creates.length > atOnce && 'R6: too many members are created at once',
    creates.some(({ index }) => index <= highest) && 'R6: the number of a member is used again',
    creates.some(({ index }) => index > (given.status.highestIndex ?? 0)) &&
      'R6: the highest number is not recorded before the create',
  ]
}

/** One member tries the new template, and the others are made from the old one, which has a backoff of its own. */
const fallbackFits: Rule = (given) => {
  const { creates, observed, ceiling, status, now, warm, queue } = given
  const staying = observed.instances.filter(
    (one) => ['Creating', 'Ready'].includes(phaseOf(one)) && !goes(given, one) && !isWithdrawn(status, one),
  )
  const trials = creates.filter((create) => isCurrent(given, create)).length
  const refills = creates.length - trials
  const old = staying.filter((one) => !isCurrent(given, one.status)).length
  const demand = observed.pool.spec.scaling === undefined ? 0 : status.leased
  return [
    creates.length > 0 && observed.instances.length + creates.length > ceiling && 'R6: a create above the ceiling',
    trials > 0 && trials + staying.length - old > 1 && 'Fallback: more than one member tries the new template',
    trials > 0 && status.pause !== undefined && 'Pause: a member of the waiting template is created',
    refills > 0 && old + refills > warm + queue + demand && 'Fallback: more members than wanted',
    refills > 0 && now < (momentOf(status.fallback?.nextAttemptAt) ?? 0) && 'Fallback: a create in its backoff',
    observed.instances.some(
      (one) =>
        isDrifted(given, one) &&
        one.status?.specHash === status.fallback?.specHash &&
        goes(given, one)?.cause === 'DriftedCreating',
    ) && 'Fallback: a Creating member of the old template goes',
  ]
}

const scaleDownFits: Rule = (given) => {
  const down = given.readyMembers.filter((instance) => goes(given, instance)?.reason === 'scale_down')
  const left = given.readyMembers.filter((instance) => goes(given, instance) === undefined).length
  const drifted = given.readyMembers.some((instance) => isDrifted(given, instance))
  const { scaling, upgradePolicy } = given.observed.pool.spec
  const upgrading = given.observed.pool.status?.upgrade !== undefined
  const young = down.filter(({ status }) => given.now - (momentOf(status?.idleSince ?? '') ?? 0) < 300_000).length
  return [
    down.length > 0 &&
      drifted &&
      (!isHalted(given.status) || upgradePolicy?.maxRecycling === 0) &&
      'R7: scale-down while a Ready member is drifted',
    down.length > 0 &&
      drifted &&
      left < (upgradePolicy?.minReadyDuringUpgrade ?? 0) &&
      'R7: scale-down below the floor',
    down.length > 0 && left < given.warm + given.queue && `R7: scale-down leaves ${left} Ready, ${given.warm} wanted`,
    scaling !== undefined && young > (upgrading ? given.surge : 0) && 'R7: a surplus member goes before its idle time',
  ]
}

/** A failure is recorded before its member is removed, and is counted once. */
const failuresRecorded: Rule = (given) => {
  const { status, observed, recycles } = given
  const records = [...(status.failures ?? []), ...(status.fallback?.failures ?? [])]
  const recorded = new Set([...records.map(({ uid }) => uid), ...(status.snapshot?.failed ?? [])])
  const before = observed.pool.status
  const fresh = (status.failures ?? []).filter(
    ({ uid }) => !before?.failures?.some((record) => record.uid === uid),
  ).length
  const most = (before?.consecutiveFailures ?? 0) + fresh
  return [
    recycles.some(({ uid }) => {
      const instance = observed.instances.find(({ metadata }) => metadata.uid === uid)
      if (instance === undefined || isDrifted(given, instance)) return false
      return (isStuck(given, instance) || instance.status?.phase === 'Failed') && !recorded.has(uid)
    }) && 'Failures: a failed member goes without a record',
    (status.consecutiveFailures ?? 0) > most && 'Failures: one failure counts twice',
    fresh > 0 && (status.consecutiveFailures ?? 0) === 0 && 'Failures: a failure does not count',
    before?.currentSpecHash !== undefined &&
      before.currentSpecHash !== given.hash &&
      (status.consecutiveFailures ?? 0) > fresh &&
      'I14: a new template does not clear the failures of the one before',
  ]
}

const RULES: readonly Rule[] = [
  ownWritesUnseen,
  unhealthyGo,
  backoffHolds,
  driftedCreatingGoes,
  driftedReadyGoesInOrder,
  stuckCreatingGoes,
  (given) => (given.status.fallback === undefined ? createsFit(given) : fallbackFits(given)),
  scaleDownFits,
  failuresRecorded,
]
