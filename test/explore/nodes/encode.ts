/** Encodes a world as text, without versions, UIDs or absolute times. */

import { parseTimestamp } from '../../../src/api/timestamp.ts'
import type { ManagedCluster } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { OperationLock } from '../../../src/api/v1alpha1/managed-cluster-status.ts'
import type { NodeOperation } from '../../../src/api/v1alpha1/node-operation.ts'
import type { SimMember } from '../../simulate/nodes/world.ts'
import { memberNamed } from '../../simulate/nodes/world.ts'
import { encodeService } from '../services/service.ts'
import { stillRight, writesOf } from './pass.ts'
import { TICK_MS, type World } from './world.ts'

/** Ages above this many ticks are all equivalent. */
const OLD = 2

const age = ({ now }: World, moment: string | undefined): string =>
  moment === undefined ? '-' : String(Math.min(OLD, Math.floor((now - (parseTimestamp(moment) ?? 0)) / TICK_MS)))

const known = new WeakMap<World, string>()

/** A state is encoded several times: by the step that leads to it, by the search, and when it is expanded. */
export function encode(world: World): string {
  const before = known.get(world)
  if (before !== undefined) return before
  const text = textOf(world)
  known.set(world, text)
  return text
}

function textOf(world: World): string {
  const { memory, members } = world
  const parts = [
    ofCluster(world, world.cluster),
    ofOperations(world.operations),
    members.map((member) => ofMachine(member) + ofNode(member)).join(','),
    world.freezes.length,
    ofFault(world),
    // Who sent a request matters only while it has a consequence that the sender can see.
    [...world.attempted]
      .filter(([name]) => hasOpenRequest(memberNamed(world, name)))
      .map(([machine, by]) => `${machine}:${by}`)
      .sort()
      .join(','),
    Object.values(world.budget).join(''),
    ofLag(world),
    memory.suspended === undefined ? '' : ofSuspended(world),
    world.violations.length,
    encodeService(world.service),
    world.apps?.map(({ node, evictedBy }) => node ?? evictedBy).join(),
  ]
  return parts.join('|')
}

const hasOpenRequest = (member: SimMember | undefined): boolean =>
  member !== undefined &&
  (member.machine.failure !== undefined || member.machine.lateStop === true || member.machine.state === 'Starting')

function ofFault({ fault, now }: World): string {
  if (fault === undefined) return ''
  const { nextRequest, downSince, isPermanent, reports } = fault
  return [
    nextRequest,
    downSince && now > downSince,
    isPermanent,
    reports?.name,
    reports?.machine?.state,
    reports?.machine?.settings.offering,
  ].join(':')
}

function ofCluster(world: World, { metadata, spec, status }: ManagedCluster): string {
  const lock = status?.operation
  const base = [
    spec.nodeGroups.map(({ settings }) => settings.offering).join(),
    spec.policy.freeze === undefined ? '' : 'F',
    status?.state,
    metadata.deletionTimestamp === undefined ? '' : 'D',
    status?.lastError === undefined ? '' : 'E',
    status?.failedNodes,
    status?.damage?.map(({ uid, revision, ready, nodes }) => [uid, revision, ready, nodes]),
    status?.notRestarted?.map(({ name, bootId }) => name + bootId).join(),
    status?.lastOperation === undefined ? '' : status.lastOperation.name + status.lastOperation.phase,
  ]
  if (lock === undefined) return base.join(';')
  const batch = lock.batch
  const nodes = (batch?.nodes ?? []).map(
    ({ name, bootId, before, restoring, failed, skipped, stopped, stopRequestedAt }) =>
      [
        name,
        bootId,
        stopped,
        stopRequestedAt !== undefined,
        before?.offering,
        restoring ? 'r' : '',
        failed?.reason,
        skipped === undefined ? '' : 's',
      ].join(':'),
  )
  return [
    ...base,
    lock.name,
    lock.from,
    age(world, lock.wanted === undefined ? lock.startedAt : undefined),
    lock.wanted?.map(({ settings }) => settings.offering).join(),
    age({ ...world, now: world.now - (lock.proven ? (batch?.soakSeconds ?? 0) * 1000 : 0) }, batch?.startedAt),
    lock.daemons?.sets.length && lock.batches === 1 && batch === undefined ? age(world, lock.lastBatchAt) === '0' : '',
    nodes.join(','),
    batch?.paused,
    age(world, batch?.drainStartedAt),
    world.cluster.spec.pace.bakeTime === undefined ? '' : age(world, lock.lastBatchAt),
    age(world, lock.holdSince),
    lock.done ?? 0,
    lock.restarted,
    lock.gone,
    JSON.stringify(lock.lostCordons),
    ...ofRecords(world, lock),
    ...(world.service ? ofProof(world, lock) : [lock.proven, lock.soakingPod !== undefined]),
    (lock.skipped ?? []).map(({ name }) => name).join(),
    lock.outcome === undefined ? '' : lock.outcome.phase + lock.outcome.reason,
  ].join(';')
}

const ofRecords = (world: World, { batch, evicted, workloads, daemons, gaps, soakUntil, repairs }: OperationLock) => [
  JSON.stringify([
    evicted,
    workloads?.map(({ recoveredAt: _at, shortSince, ...record }) => [record, age(world, shortSince)]),
    daemons,
  ]),
  gaps?.map(({ uid, since }) => [uid, since !== undefined]),
  soakUntil && Date.parse(soakUntil) > world.now,
  repairs,
  batch?.awaitsSuccessors,
  batch?.startedFirst?.map(({ replicaSet }) => replicaSet),
  age(world, batch?.successorsReadyAt),
]

const ofProof = (world: World, { batch, changed, soakingPod, proven, failingSince, suspicion }: OperationLock) => [
  changed?.toSorted(),
  [batch?.trial, soakingPod, proven].map(Boolean),
  age(world, failingSince),
  suspicion && [suspicion.nodes, suspicion.culprit, suspicion.concluded],
  age(world, suspicion?.movingSince),
  age(world, suspicion?.culpritSince),
]

const ofOperations = (operations: readonly NodeOperation[]): string =>
  operations
    .map(({ metadata, spec, status }) =>
      [
        metadata.name,
        metadata.finalizers?.length ?? 0,
        metadata.deletionTimestamp === undefined ? '' : 'd',
        spec.cancel ? 'c' : '',
        spec.settingsStored ? '' : 's',
        status?.phase,
      ].join(':'),
    )
    .join(',')

function ofMachine({ name, machine, claimedAt }: SimMember): string {
  const { state, settings, boot, failure, dead, sick, member } = machine
  return [
    name,
    state,
    settings.offering,
    boot,
    failure && [failure.code, failure.request, failure.settings?.offering, failure.attempts],
    machine.lateStop ? 'l' : '',
    dead ? 'x' : '',
    sick ? '~' : '',
    member?.[0],
    claimedAt === undefined ? '' : boot - claimedAt,
  ].join(':')
}

function ofNode({ node }: SimMember): string {
  if (node === undefined) return ''
  const { ready, boot, cordon, owned, mark, pods, blocked } = node
  const guards = Object.values(node.guards ?? {}).join('')
  return `/${ready ? 'R' : 'N'}${boot}${cordon?.[0] ?? ''}${owned ? '!' : ''}m${mark ?? ''}p${pods}${blocked ? 'b' : ''}${node.restartId ?? ''}${guards}${node.taints?.length ? 't' : ''}`
}

/** Encodes what a lagging cache shows, and whether that is up to date. */
function ofLag(world: World): string {
  const { lag } = world.memory
  if (lag === undefined) return ''
  if (lag.kind === 'cluster') {
    const same = lag.seen.cluster.metadata.resourceVersion === world.cluster.metadata.resourceVersion
    return `cluster${same ? '=' : ofCluster(world, lag.seen.cluster)}`
  }
  if (lag.kind === 'operations') return `operations${ofOperations(lag.seen.operations)}`
  const present = new Map(world.members.map((member) => [member.name, member]))
  const shown = lag.seen.nodes.map((member) => {
    const same = present.get(member.name)?.node?.version === member.node?.version
    return same ? '=' : ofNode(member)
  })
  return `nodes${shown.join(',')}`
}

/** Encodes the remaining writes of a paused reconcile, and which of them would still be made. */
function ofSuspended(world: World): string {
  const pass = world.memory.suspended
  if (pass === undefined) return ''
  const left = pass.actions.slice(pass.next).map((action) => {
    const node = 'node' in action ? action.node : ''
    return `${action.kind}${node}${stillRight(world, pass, action) ? '' : '-'}`
  })
  const { status } = pass
  const operation = world.operations.find(({ metadata }) => metadata.uid === pass.uid)
  const fits = operation?.metadata.resourceVersion === status?.of.metadata.resourceVersion
  return [
    pass.operation,
    writesOf(pass) - pass.next,
    left.join(),
    status === undefined ? '' : status.to.phase,
    fits,
  ].join(':')
}
