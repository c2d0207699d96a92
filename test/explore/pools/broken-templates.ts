/**
 * Templates that do not work, in pools with an addon. `bad` fails, `hang` never comes up, `full` finds no room, and `stuck` becomes Ready
 * with a workload that never starts. The addon's manifest is the version of its template, so a member shows what it was prepared from.
 */
import type { ClusterInstance, Workloads } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterPool, PoolSpec } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { scaling } from '../../support/fixtures/builders.ts'
import type { WorldConfig } from './config.ts'
import { ageOf, momentOf } from './encode-status.ts'
import { blame, hashOf, named, TICK_MS, type World } from './world.ts'

export const NEVER_WORKS: ReadonlySet<string> = new Set(['bad', 'hang', 'full', 'stuck'])

const versionOf = ({ status }: ClusterInstance): string => status?.createdWith?.cluster?.version ?? ''
const isIn = (phase: string) => (member: ClusterInstance) => (member.status?.phase ?? 'Creating') === phase
const fallsBack = ({ upgradePolicy }: Partial<PoolSpec>): boolean => upgradePolicy?.fallback === 'LastWorking'
const isProtected = (spec: Partial<PoolSpec>): boolean => fallsBack(spec) || Boolean(spec.addons?.length)

export function workloadsOf({ clusters }: World, uid: string): Workloads {
  const stuck = { workload: 'Deployment shop/web', addon: 'shop', reason: 'ImagePullBackOff' }
  return { notStarted: clusters.get(uid)?.version === 'stuck' ? [stuck] : [] }
}

export function templateViolations({ instances, clusters, config }: World): string[] {
  if (!config.spec.addons?.length) return []
  return [...instances.filter(isIn('Ready')), ...instances.filter(isIn('Leased'))].flatMap(({ metadata }) => {
    const { version, holds } = clusters.get(metadata.uid) ?? {}
    if (holds !== version) return `Template: ${metadata.name} of ${version} is offered with the addons of ${holds}`
    return version === 'stuck' && fallsBack(config.spec) ? `Fallback: broken member ${metadata.name} is offered` : []
  })
}

/** A working member gives way to a broken template only if that cannot be tried otherwise. */
export function keepsWorkingMembers(after: World, before: World, name: string, pool: ClusterPool): World {
  const { spec } = pool
  const member = named(before.instances, name)
  if (!isProtected(spec) || !NEVER_WORKS.has(spec.cluster.version) || member === undefined) return after
  if (NEVER_WORKS.has(versionOf(member)) || (spec.cluster.version === 'full' && !fallsBack(spec))) return after
  const free = [...before.instances.filter(isIn('Ready')), ...before.instances.filter(isIn('Creating'))]
  const isTried = free.some(({ status }) => status?.specHash === hashOf(pool))
  const isFull = before.instances.length >= (spec.scaling?.maxClusters ?? Number.POSITIVE_INFINITY)
  const isSurplus = free.length > (spec.scaling?.minReady ?? spec.size)
  const needsPlace = isFull || isSurplus || (!fallsBack(spec) && spec.upgradePolicy.maxSurge === 0)
  return blame(after, needsPlace && !isTried, `Hold: working member ${name} goes for a template that does not work`)
}

/** Under a fallback, a template that does not work is no excuse for an empty pool or a waiting lease. */
export function fallbackWrong({ instances, leases }: World, { spec, status }: ClusterPool): string | undefined {
  // A pool that scales to zero may never have had a member.
  if (!fallsBack(spec) || (status?.workingSpecHash === undefined && spec.scaling?.minReady === 0)) return undefined
  const ceiling = spec.scaling?.maxClusters ?? Number.POSITIVE_INFINITY
  const room = ceiling - 1 - instances.filter(isIn('Leased')).length
  if (room > 0 && leases.some(({ status }) => (status?.phase ?? 'Pending') === 'Pending'))
    return 'Fallback: a lease waits'
  const wanted = Math.min(spec.scaling?.minReady ?? spec.size, room)
  return instances.filter(isIn('Ready')).length < wanted ? 'Fallback: the pool is not refilled' : undefined
}

export function encodeProof({ now }: World, { status }: ClusterPool, instances: readonly ClusterInstance[]): string {
  const { workingSpecHash, excusedWorkloads, fallback } = status ?? {}
  if (workingSpecHash === undefined && excusedWorkloads === undefined) return ''
  const last = fallback?.failures.at(-1)?.at
  const members = instances.map(({ metadata, status: member }) => [
    fallback?.failures.some(({ uid }) => uid === metadata.uid),
    last && (momentOf(member?.readySince) ?? 0) > (momentOf(last) ?? 0),
  ])
  const failures = fallback && [
    fallback.specHash,
    fallback.consecutiveFailures,
    ageOf(fallback.nextAttemptAt, now),
    ageOf(last, now),
    members,
  ]
  return [workingSpecHash, excusedWorkloads, failures].join('/')
}

export function encodeWorkloads(
  { config, memory, clusters, now }: World,
  { metadata: { uid } }: ClusterInstance,
): string {
  if (!isProtected(config.spec)) return ''
  const { workloads, gates } = memory.evidence.get(uid) ?? {}
  const isWaiting = gates?.passed === false && now - gates.at < TICK_MS
  return [workloads && now - workloads.at < TICK_MS, clusters.get(uid)?.holds, isWaiting].join('/')
}

const ADDON = { addons: [{ name: 'shop', manifest: 'v1' }] }
const policy = (maxSurge: number, minReadyDuringUpgrade: number) => ({
  maxSurge,
  minReadyDuringUpgrade,
  maxRecycling: 1,
})
const FALLBACK = { upgradePolicy: { ...policy(1, 0), fallback: 'LastWorking' } } as const
const held = { ...ADDON, size: 1, upgradePolicy: policy(1, 0) }
const refilled = { ...ADDON, ...FALLBACK, size: 1 }
const tight = (minReady: number) => ({ scaling: scaling({ minReady, maxClusters: 2, queueTimeout: '1000h' }) })

export const SMALL_TEMPLATE_WORLDS: readonly WorldConfig[] = [
  {
    name: 'small-first-stuck',
    spec: {
      size: 1,
      cluster: { version: 'stuck', servers: 1, serverArgs: [] },
      addons: [{ name: 'shop', manifest: 'stuck' }],
    },
    filled: false,
    budget: { edits: 1 },
    edits: ['v2'],
  },
  { name: 'small-held', spec: held, budget: { edits: 1 }, edits: ['stuck', 'v2'] },
  { name: 'small-fallback', spec: { ...FALLBACK, size: 1 }, budget: { edits: 1, claims: 1 }, edits: ['bad'] },
]

export const TEMPLATE_WORLDS: readonly WorldConfig[] = [
  { name: 'held-crash', spec: held, budget: { edits: 2, crashes: 1 }, edits: ['stuck', 'bad', 'v1', 'v2'] },
  { name: 'held-leased', spec: held, budget: { edits: 1, claims: 1 }, edits: ['stuck', 'v2'] },
  {
    name: 'held-no-surge',
    spec: { ...held, size: 2, upgradePolicy: policy(0, 0) },
    budget: { edits: 2 },
    edits: ['stuck', 'v2'],
  },
  {
    name: 'held-lagging',
    spec: held,
    budget: { edits: 1, lags: 1 },
    edits: ['stuck', 'v2'],
    lagging: ['pool', 'instances'],
  },
  { name: 'fallback-crash', spec: refilled, budget: { edits: 1, claims: 1, crashes: 1 }, edits: ['bad', 'stuck'] },
  { name: 'fallback-mended', spec: refilled, budget: { edits: 2 }, edits: ['bad', 'stuck', 'v1', 'v2'] },
  { name: 'fallback-rolled-back', spec: refilled, budget: { edits: 2, crashes: 1 }, edits: ['bad', 'v1'] },
  { name: 'fallback-leased', spec: refilled, budget: { edits: 1, claims: 1 }, edits: ['stuck', 'v2'] },
  { name: 'fallback-lost-answer', spec: refilled, budget: { edits: 1, lostAnswers: 1 }, edits: ['hang', 'full'] },
  { name: 'fallback-fails-too', spec: refilled, budget: { edits: 1, claims: 1, failures: 1 }, edits: ['bad'] },
  {
    name: 'fallback-at-ceiling',
    spec: { ...refilled, ...tight(2) },
    budget: { edits: 2 },
    edits: ['bad', 'stuck', 'v2'],
  },
  {
    name: 'fallback-from-zero',
    spec: { ...refilled, ...tight(0) },
    budget: { edits: 1, claims: 1 },
    edits: ['bad', 'v2'],
  },
]
