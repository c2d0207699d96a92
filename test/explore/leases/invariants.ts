/**
 * The invariants of every state and write (I1 to I3, I6, I8, I11, I15). They are written from `design/architecture.md`, on the raw objects, and share no
 * code with the code under test. I7 is checked in settled states (`match.ts`), and I10 on every response (`calls.ts`).
 */
import type { KubeObject } from '../../../src/api/resource.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { momentOf } from '../pools/encode-status.ts'
import type { Person } from './config.ts'
import { blame, hasToken, leasesOf, membersOf, placesOf, type World } from './world.ts'

export const PEOPLE: readonly Person[] = ['ann', 'bob']
export const capOf = ({ config }: World, person: Person): number => config.caps?.[person] ?? 9

export const isFree = ({ metadata, status }: ClusterInstance): boolean =>
  status?.phase === 'Ready' && metadata.deletionTimestamp === undefined && !status.leaseRef && !status.binding

export const isBound = ({ metadata, status }: ClusterLease): boolean =>
  status?.phase === 'Bound' && metadata.deletionTimestamp === undefined

const carries = (instance: ClusterInstance, { status }: ClusterLease): boolean =>
  instance.status?.binding?.bindingId === status?.binding?.bindingId

export function stateViolations(world: World): string[] {
  // Manual changes take a moment to be repaired. `match` checks that they are.
  const whole = (world.config.budget.hands ?? world.config.budget.downgrades) === undefined ? oneBucket(world) : []
  return [...oneToOne(world), ...whole, ...withinCaps(world), ...withinTeamLimit(world)]
}

function oneToOne(world: World): string[] {
  const wrong: string[] = []
  const holders = new Set<string>()
  const members = membersOf(world)
  for (const lease of leasesOf(world)) {
    if (lease.status?.phase !== 'Bound') continue
    const uid = lease.status.binding?.instance.uid ?? ''
    if (uid !== '' && holders.has(uid)) wrong.push('I1: two leases are bound to one member')
    holders.add(uid)
    const member = members.find(({ metadata }) => metadata.uid === uid)
    if (
      member !== undefined &&
      !carries(member, lease) &&
      (world.config.budget.hands ?? world.config.budget.downgrades) === undefined
    )
      wrong.push(`I1: ${lease.metadata.name} is bound to a member that is not bound to it`)
    const others = members.filter((other) => other !== member && other.status?.binding && carries(other, lease))
    if (others.length > 0) wrong.push(`I1: ${lease.metadata.name} is bound to two members`)
  }
  return wrong
}

/** A member must be Leased with a lease and a binding, Recycling, or Ready with neither. */
function oneBucket(world: World): string[] {
  return membersOf(world).flatMap(({ metadata, status }) => {
    const used = [status?.leaseRef, status?.binding].filter(Boolean).length
    const right = status?.phase === 'Recycling' || used === (status?.phase === 'Leased' ? 2 : 0)
    return right ? [] : [`I3: ${metadata.name} is ${status?.phase} with ${used} of lease and binding`]
  })
}

function withinCaps(world: World): string[] {
  const wrong: string[] = []
  const alone = world.config.operators !== 2
  for (const person of PEOPLE) {
    const theirs = leasesOf(world).filter(({ spec }) => spec.requester.identity === person)
    const admitted = theirs.filter(isActive).filter(({ metadata }) => metadata.annotations !== undefined).length
    const cap = capOf(world, person)
    if (admitted > cap) wrong.push(`I11: ${person} has ${admitted} accepted leases, at most ${cap} are allowed`)
    const bound = theirs.filter(isBound).length
    // A single operator also enforces the cap on leases created with kubectl. Two operators see each other's bindings too late.
    if (alone && bound > cap) wrong.push(`I11: ${person} holds ${bound} members, at most ${cap} are allowed`)
  }
  return wrong
}

/** Returns how many clusters the one team of a world holds. A member counts as soon as it is reserved for a lease that has not ended. */
export const heldByTeam = (world: World): number =>
  leasesOf(world).filter(
    (lease) =>
      isBound(lease) ||
      (isActive(lease) &&
        membersOf(world).some(
          ({ status }) => status?.phase === 'Leased' && status.leaseRef?.uid === lease.metadata.uid,
        )),
  ).length

function withinTeamLimit(world: World): string[] {
  const { teamLimit } = world.config
  if (teamLimit === undefined || heldByTeam(world) <= teamLimit) return []
  return [`I15: the team holds ${heldByTeam(world)} members, at most ${teamLimit} are allowed`]
}

const isActive = ({ metadata, status }: ClusterLease): boolean =>
  ['Pending', 'Bound'].includes(status?.phase ?? 'Pending') && metadata.deletionTimestamp === undefined

/** Checks a single write: a used member is never Ready again, and a member in use is neither recycled nor deleted. */
export function judgeWrite(
  world: World,
  key: string,
  before: KubeObject | undefined,
  after: KubeObject | undefined,
): World {
  if (key.startsWith('clusterleases/')) {
    const lease = after as ClusterLease | undefined
    const known = before as ClusterLease | undefined
    return judgeExtension(judgeRevival(judgeIdle(judgeLoss(world, known, lease), lease), known, lease), lease)
  }
  if (!key.startsWith('clusterinstances/') || before === undefined) return world
  const { uid = '', name } = before.metadata
  const phase = (after as ClusterInstance | undefined)?.status?.phase
  const wasUsed = world.used.includes(uid)
  let next = blame(world, !(phase === 'Ready' && wasUsed), `I2: used member ${name} became Ready again`)
  const again = phase === 'Leased' && wasUsed && (before as ClusterInstance).status?.phase !== 'Leased'
  const isItsOwn = leasesOf(world).some(
    ({ status }) => status?.phase === 'Bound' && status.binding?.instance.uid === uid,
  )
  next = blame(next, !again || isItsOwn, `I2: used member ${name} is leased again`)
  if (phase === 'Leased' && !wasUsed) next = { ...next, used: [...next.used, uid] }
  const inUse = leasesOf(world).some((lease) => uses(world, lease, before as ClusterInstance))
  const ends = after === undefined || phase === 'Recycling'
  next = blame(
    next,
    !(ends && inUse),
    `I6: ${name} is ${after === undefined ? 'deleted' : 'recycled'} under a live lease`,
  )
  return after === undefined ? { ...next, used: next.used.filter((other) => other !== uid) } : next
}

/** In worlds where a lease's status may be reset, only the member records which lease it belongs to. */
function uses({ config }: World, lease: ClusterLease, { metadata, status }: ClusterInstance): boolean {
  if (config.resetsLeases) return isActive(lease) && status?.leaseRef?.uid === lease.metadata.uid
  return isBound(lease) && (lease.status?.binding?.instance.name ?? lease.status?.clusterName) === metadata.name
}

/**
 * A lease ends for a missing member only when the member is gone. Setting it to Recycling counts as gone even if that is undone
 * later: a write to the lease cannot be fenced by the version of the member.
 */
function judgeLoss(world: World, before: ClusterLease | undefined, after: ClusterLease | undefined): World {
  if (before === undefined || !isBound(before) || after?.status?.phase !== 'Released') return world
  const vanished = after.status.conditions?.some(
    ({ type, reason }) => type === 'Bound' && reason === 'InstanceVanished',
  )
  const there = membersOf(world).some(
    (member) =>
      member.status?.phase === 'Leased' &&
      !world.recycledByHand.includes(member.metadata.uid) &&
      (carries(member, before) || (member.status.leaseRef?.uid === before.metadata.uid && !before.status?.binding)),
  )
  return blame(world, !(vanished && there), `I6: ${after.metadata.name} ends without its member, which is there`)
}

/** In worlds with idle leases, the idle timeout is ten minutes. */
function judgeIdle(world: World, after: ClusterLease | undefined): World {
  const { uid = '', name } = after?.metadata ?? {}
  const idle = after?.status?.conditions?.some(({ type, reason }) => type === 'Bound' && reason === 'IdleTimeout')
  const used = (momentOf(world.lastUse.get(uid)) ?? 0) + 600_000 > world.now
  return blame(
    world,
    !(idle && used && after?.status?.endedAt === formatTimestamp(world.now)),
    `Idle: ${name} ends for want of use, and is used`,
  )
}

/** A lease that is past its expiry has ended, even if its status does not say so yet. */
function judgeRevival(world: World, before: ClusterLease | undefined, after: ClusterLease | undefined): World {
  const ended = momentOf(before?.status?.expiresAt) ?? Number.POSITIVE_INFINITY
  const longer = (momentOf(after?.status?.expiresAt) ?? 0) > ended
  return blame(world, !(longer && ended <= world.now), `Extension: ${after?.metadata.name} is extended after its end`)
}

/** A lease is extended at most `maxExtensions` times, and never past `boundAt` + `maxTtl` (30 minutes in worlds where leases expire). */
function judgeExtension(world: World, lease: ClusterLease | undefined): World {
  const { extensionsCount = 0, expiresAt, boundAt } = lease?.status ?? {}
  const few = extensionsCount <= (world.config.maxExtensions ?? 1)
  const life = (momentOf(expiresAt) ?? 0) - (momentOf(boundAt) ?? 0)
  const short = world.config.expires !== true || life <= 1_800_000
  const next = blame(world, few, `Extension: ${lease?.metadata.name} was extended ${extensionsCount} times`)
  return blame(next, short, `Extension: ${lease?.metadata.name} lives longer than it may`)
}

/** In a settled state, no ended lease has its token and no lease is past its expiry (I8). */
export function judgeQuiet(world: World, later: World): World {
  let next = later
  for (const { metadata, status } of leasesOf(world)) {
    const ended = status?.phase === 'Released' || status?.phase === 'Expired'
    const token = hasToken(world.objects, metadata.uid)
    next = blame(next, !(ended && token), `I8: ${metadata.name} has ended and its token is left`)
    const place = placesOf(world.objects, metadata.uid).length > 0
    next = blame(next, !(ended && place), `I15: ${metadata.name} has ended and keeps its place`)
    const overdue = status?.phase === 'Bound' && (momentOf(status.expiresAt) ?? 0) <= world.now
    next = blame(next, !overdue, `I8: ${metadata.name} is past its end and still Bound`)
  }
  return next
}
