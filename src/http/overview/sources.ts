/** Builds the collections of the overview from the operator's caches, and decides who may see each item. */

import type { KubeObject } from '../../api/resource.ts'
import { isDeleting } from '../../api/resource.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { CLUSTER_VERBS } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { once } from '../../base/once.ts'
import { hasRight, isOwn, type LeaseRight } from '../../core/access/lease-rights.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayOnCluster, mayUsePool } from '../../core/access/rule.ts'
import { maySeeAttention } from '../../core/attention/entry.ts'
import { isActive, phaseOf } from '../../core/lease/lease-state.ts'
import { endedByOperator } from '../../core/lease/trouble.ts'
import { currentHash } from '../../core/pool/explain-members.ts'
import { asServed } from '../../core/pool/gather-facts.ts'
import { isGolden, toMember } from '../../core/pool/member.ts'
import { inPlainWords } from '../../core/pool/plain-words.ts'
import { optionsInForce } from '../../core/pool/resolve-options.ts'
import { usefulCommands } from '../../core/pool/revisions/commands.ts'
import { revisionOfMember } from '../../core/pool/revisions/history.ts'
import { lineInForce } from '../../core/pool/schedule.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import { verbsFor } from '../auth/cluster-access.ts'
import { clusterView } from '../clusters/cluster-view.ts'
import type { HttpDeps } from '../deps.ts'
import { jobOf, waitingOf } from '../leases/lease-view.ts'
import { operationView } from '../operations/operation-view.ts'
import { poolNotes } from '../pools/pool-plan-view.ts'
import { poolView } from '../pools/pool-view.ts'
import { allAttention } from '../server/attention.ts'
import type { Entry, Source } from './feed.ts'
import type { Collection, Item } from './overview-schema.ts'

/** Returns the entry for an item that looks the same to every caller who may see it. */
export function sharedEntry(item: Item<Collection>, maySee: (principal: Principal) => boolean): Entry {
  const json = once(() => JSON.stringify(item))
  return { name: item.name, show: (principal) => (maySee(principal) ? json() : undefined) }
}

/** Returns the entry for an item with fields that depend on the caller. Its JSON is built once for each distinct value of those fields. */
function personalEntry<C extends Collection, Field extends keyof Item<C>>(
  item: Omit<Item<C>, Field> & { readonly name: string },
  fieldsFor: (principal: Principal) => Pick<Item<C>, Field> | undefined,
): Entry {
  const made = new Map<string, string>()
  return {
    name: item.name,
    show(principal) {
      const fields = fieldsFor(principal)
      if (fields === undefined) return undefined
      const key = JSON.stringify(fields)
      return made.getOrInsertComputed(key, () => JSON.stringify({ ...item, ...fields }))
    },
  }
}

export const watchCaches =
  (...caches: readonly Pick<Informer<KubeObject>, 'on'>[]): Source['watch'] =>
  (changed, signal) => {
    for (const cache of caches) signal.addEventListener('abort', cache.on(changed))
    changed()
  }

export const watchTime =
  (clock: HttpDeps['clock'], intervalMs: number): Source['watch'] =>
  (changed, signal) => {
    const tick = (): void => {
      cancel = clock.setTimer(intervalMs, tick)
      changed()
    }
    let cancel = clock.setTimer(intervalMs, tick)
    signal.addEventListener('abort', () => cancel())
  }

/**
 * How often the list of problems that need attention is recomputed. A timer is needed because no cache event fires when
 * a wait becomes too long or a failure becomes old.
 */
const ATTENTION_MS = 15_000

const granted = <Verb extends string>(verbs: Readonly<Record<Verb, boolean>>): Verb[] =>
  (Object.keys(verbs) as Verb[]).filter((verb) => verbs[verb])

export function cachedSources(deps: HttpDeps): Record<Exclude<Collection, 'nodes' | 'events'>, Source> {
  const { pools, instances, leases, clusters, operations } = deps.caches
  const each = <T extends KubeObject>(cache: Informer<T>, entryOf: (object: T) => Entry | Entry[]) =>
    cache
      .list()
      .filter(({ metadata }) => metadata.namespace === deps.namespace)
      .flatMap(entryOf)
  return {
    attention: {
      watch(changed, signal) {
        watchTime(deps.clock, ATTENTION_MS)(changed, signal)
        watchCaches(pools, instances, clusters, operations)(changed, signal)
      },
      read: () => allAttention(deps).map((entry) => sharedEntry(entry, ({ rule }) => maySeeAttention(rule, entry))),
    },
    pools: { watch: watchCaches(pools, instances), read: () => each(pools, (pool) => poolEntry(deps, pool)) },
    members: { watch: watchCaches(pools, instances), read: () => each(instances, (one) => memberEntry(deps, one)) },
    leases: { watch: watchCaches(leases, pools), read: () => each(leases, (lease) => leaseEntry(deps, lease)) },
    clusters: { watch: watchCaches(clusters), read: () => each(clusters, clusterEntry) },
    operations: {
      watch: watchCaches(operations, clusters),
      read: () => each(operations, (one) => operationEntry(deps, one)),
    },
  }
}

function poolEntry({ observePool, clock }: HttpDeps, applied: ClusterPool): Entry {
  const { name } = applied.metadata
  const observed = observePool(name)
  const pool = observed?.pool ?? applied
  const notes = observed === undefined ? [] : poolNotes(observed, clock.now())
  const { floor, ceiling } = optionsInForce(pool)
  const { spec } = observed === undefined ? pool : asServed(observed, clock.now())
  const backend = spec.backend.type
  const embeddedPods = observed?.capabilities.gates.has('DeploymentReady') ? 'simulated' : 'none'
  const item = omitUndefined<Omit<Item<'pools'>, 'may'>>({
    ...poolView(pool),
    backend,
    version: spec.cluster.version,
    limit: ceiling,
    pods: backend === 'embedded' ? embeddedPods : 'real',
    addons: spec.addons.map(({ name, chart }) => (chart?.version ? `${name} (${chart.name} ${chart.version})` : name)),
    floor,
    windowInForce: lineInForce(pool, clock.now()),
    notes: [...new Map(notes.map((note) => [note.reason, { ...note, message: inPlainWords(note.message) }])).values()],
  })
  const commands = observed === undefined ? [] : granted(usefulCommands(observed))
  return personalEntry<'pools', 'may'>(item, ({ rule }) => {
    if (!mayUsePool(rule, name)) return undefined
    const lease = granted({ lease: rule.maxConcurrentLeases > 0 && !isDeleting(pool) })
    return { may: [...lease, ...commands.filter((verb) => rule.upgrades?.includes(verb))] }
  })
}

/**
 * Returns the name of the lease that a message about a member mentions, even if that lease is deleted. Such a message
 * must not be shown to everybody who may see the member.
 */
export function namedLease({ caches, namespace }: HttpDeps, message = ''): string | undefined {
  const names = [...message.matchAll(/\b(?:lease|leased by) ([a-z0-9][-a-z0-9.]*)/g)].map(([, name = '']) => name)
  return names.find((name) => caches.leases.get(namespace, name) !== undefined) ?? names[0]
}

function memberEntry(deps: HttpDeps, instance: ClusterInstance): Entry | Entry[] {
  const { caches, namespace } = deps
  const { poolRef } = instance.spec
  const pool = poolRef && caches.pools.get(namespace, poolRef.name)
  // The UIDs are compared because a pool that was recreated under the same name does not own the earlier pool's members.
  if (pool === undefined || (poolRef?.uid ?? pool.metadata.uid) !== pool.metadata.uid || isGolden(instance)) return []
  const member = toMember(instance, currentHash(pool))
  const { name, bucket, drifted, since, notice, message } = member
  const trouble = notice?.message ?? (bucket === 'unhealthy' ? message : undefined)
  // Every user of the pool sees this item. So its message is left out if it names a lease, or if the member is
  // quarantined and the message may list what remains of it. Seeing those requires further permissions.
  const isShared = bucket !== 'quarantined' && namedLease(deps, trouble) === undefined
  const item: Item<'members'> = omitUndefined({
    name,
    pool: pool.metadata.name,
    state: bucket,
    revision: revisionOfMember(pool.status, member)?.number,
    outdated: drifted || undefined,
    since: formatTimestamp(since),
    message: isShared ? trouble : undefined,
  })
  return sharedEntry(item, ({ rule }) => mayUsePool(rule, item.pool))
}

type LeaseRights = 'own' | 'may' | 'extensionsLeft'

function leaseEntry({ caches, namespace, supportsFork }: HttpDeps, lease: ClusterLease): Entry {
  const { metadata, spec, status } = lease
  const { ready, message } = waitingOf(lease)
  const item: Omit<Item<'leases'>, LeaseRights> = omitUndefined({
    name: metadata.name,
    pool: spec.poolRef,
    phase: phaseOf(lease),
    team: spec.requester.team,
    job: jobOf(lease),
    holder: spec.requester.identity,
    alias: spec.alias,
    from: spec.from?.name,
    verified: spec.cleanupMode === 'VerifiedDestroy' || undefined,
    member: status?.clusterName,
    url: status?.url,
    createdAt: metadata.creationTimestamp,
    boundAt: status?.boundAt,
    expiresAt: status?.expiresAt,
    kept: status?.keptAt !== undefined || undefined,
    queuePosition: status?.queuePosition || undefined,
    ready,
    message: ready ? undefined : message,
    endedUnasked: (!isActive(lease) && endedByOperator(lease)) || undefined,
  })
  const pool = caches.pools.get(namespace, spec.poolRef)
  const canFork = pool !== undefined && supportsFork?.(pool) === true
  return personalEntry<'leases', LeaseRights>(item, (principal) => {
    if (!hasRight(principal, 'list', lease)) return undefined
    const { maxExtensions, maxConcurrentLeases } = principal.rule
    const mayNow = (right: LeaseRight) => isActive(lease) && hasRight(principal, right, lease)
    const isBound = item.phase === 'Bound'
    const extensionsLeft = maxExtensions - (status?.extensionsCount ?? 0)
    const may = granted({
      use: isBound && mayNow('kubeconfig'),
      extend: isBound && mayNow('extend') && extensionsLeft > 0,
      fork: isBound && mayNow('fork') && canFork && maxConcurrentLeases > 1,
      release: mayNow('release'),
    })
    return { own: isOwn(lease, principal), may, ...(may.includes('extend') && { extensionsLeft }) }
  })
}

function clusterEntry(cluster: ManagedCluster): Entry {
  return personalEntry<'clusters', 'may'>(clusterView(cluster), ({ rule }) => {
    const may = CLUSTER_VERBS.filter((verb) => mayOnCluster(rule, verb, cluster.metadata.name))
    return may.includes('view') ? { may } : undefined
  })
}

function operationEntry({ caches, namespace }: HttpDeps, operation: NodeOperation): Entry {
  const cluster = caches.clusters.get(namespace, operation.spec.clusterRef.name)
  // `etaMs` is left out, because the remaining time would differ in every read and the item would be sent again each time.
  const { etaMs: _, ...item } = operationView(operation, 0, cluster)
  return personalEntry<'operations', 'may'>(item, ({ rule }) => {
    if (!mayOnCluster(rule, 'view', item.cluster)) return undefined
    const mayStart = verbsFor(item.type).every((verb) => mayOnCluster(rule, verb, item.cluster))
    const { cancel, stopWaiting } = operation.spec
    const maySteer = mayStart && !item.ended
    const steering = granted({ cancel: maySteer && !cancel, stopWaiting: maySteer && cancel && !stopWaiting })
    return { may: [...steering, ...recoveriesFor(rule, item)] }
  })
}

function recoveriesFor(
  rule: Principal['rule'],
  { cluster, recovery = {} }: Pick<Item<'operations'>, 'cluster' | 'recovery'>,
) {
  const mayRoll = (withSettings: boolean): boolean =>
    verbsFor('Rollout', withSettings).every((verb) => mayOnCluster(rule, verb, cluster))
  return granted({
    resume: recovery.resume === true && mayRoll(false),
    goBack: recovery.goBack !== undefined && mayRoll(true),
  })
}
