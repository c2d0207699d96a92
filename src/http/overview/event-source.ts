/**
 * Supplies the overview with the Kubernetes Events about Kobe's objects, newest first. A caller who may see an object
 * may see its Events, except those that reveal another caller's lease or details of a quarantine.
 */

import { EVENTS, type KubeEvent } from '../../api/builtin/core.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { hasRight } from '../../core/access/lease-rights.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayOnCluster, mayUsePool } from '../../core/access/rule.ts'
import { inPlainWords } from '../../core/pool/plain-words.ts'
import { createInformer } from '../../kube/cache/informer.ts'
import type { HttpDeps } from '../deps.ts'
import type { Entry, Source } from './feed.ts'
import type { Item } from './overview-schema.ts'
import { namedLease, sharedEntry, watchCaches } from './sources.ts'

export function eventSource(deps: HttpDeps): Source {
  const { client, namespace, clock, log, caches } = deps
  const events = createInformer(client, EVENTS, { namespace, clock, log })
  return {
    watch(changed, signal) {
      // Leases and operations are watched too, because an Event can arrive before the object that decides who may see it.
      // A change of a pool's backend decides whether a wildcard in a rule covers the pool.
      watchCaches(events, caches.leases, caches.operations, caches.pools)(changed, signal)
      events.start(signal).then(changed, changed)
    },
    read() {
      if (!events.hasSynced()) return undefined
      return events
        .list()
        .sort((a, b) => (orderOf(a) < orderOf(b) ? 1 : -1))
        .flatMap((event) => entryOf(deps, event))
    },
  }
}

const momentOf = ({ series, lastTimestamp, eventTime, metadata }: KubeEvent): string =>
  series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? ''

const orderOf = (event: KubeEvent): string => `${momentOf(event)} ${event.metadata.name}`

function entryOf(deps: HttpDeps, event: KubeEvent): Entry[] {
  const { kind = '', name: about = '' } = event.involvedObject
  const scope = scopeOf(deps, kind, about)
  if (scope === undefined) return []
  const { maySee: _, ...place } = scope
  const maySee = kind === 'ClusterInstance' ? readersOfMember(deps, event, scope) : scope.maySee
  const item: Item<'events'> = omitUndefined({
    name: event.metadata.name,
    at: momentOf(event),
    kind,
    about,
    ...place,
    reason: event.reason ?? '',
    message: inPlainWords(event.message ?? ''),
    warning: event.type === 'Warning',
    count: event.series?.count ?? event.count ?? 1,
  })
  const words = [item.reason, item.message, about, place.pool, place.cluster]
  return [{ ...sharedEntry(item, maySee), ...place, event: { warning: item.warning, words } }]
}

const OF_QUARANTINE: ReadonlySet<string | undefined> = new Set([Reason.Quarantined, Reason.QuarantineReleased])

/**
 * Returns the check for who may see an Event about a pool member. Access to the pool is not enough if the Event names a
 * lease, or is about a quarantine and so may name what a tenant left behind.
 */
function readersOfMember(deps: HttpDeps, { reason, message }: KubeEvent, member: Scope): Scope['maySee'] {
  if (OF_QUARANTINE.has(reason))
    return (principal) => member.maySee(principal) && !!principal.rule.quarantine?.includes('view')
  const lease = namedLease(deps, message)
  return ((lease && scopeOf(deps, 'ClusterLease', lease)) || member).maySee
}

interface Scope {
  readonly pool?: string | undefined
  readonly cluster?: string | undefined
  maySee(principal: Principal): boolean
}

/** Returns who may see the Events of an object in a pool. If the pool is unknown, only callers with access to all pools may. */
const ofPool = (pool: string | undefined): Scope => ({ pool, maySee: ({ rule }) => mayUsePool(rule, pool ?? '*') })
const ofCluster = (cluster: string | undefined): Scope => ({
  cluster,
  maySee: ({ rule }) => mayOnCluster(rule, 'view', cluster ?? '*'),
})

function scopeOf({ caches, namespace }: HttpDeps, kind: string, name: string): Scope | undefined {
  switch (kind) {
    case 'ClusterPool':
      return ofPool(name)
    case 'ClusterInstance':
      return ofPool(caches.instances.get(namespace, name)?.spec.poolRef?.name ?? /^pool-(.+)-\d+$/.exec(name)?.[1])
    case 'ClusterLease': {
      const lease = caches.leases.get(namespace, name)
      if (lease === undefined) return { maySee: ({ rule }) => mayUsePool(rule, '*') && !!rule.leases?.includes('view') }
      return { pool: lease.spec.poolRef, maySee: (principal) => hasRight(principal, 'state', lease) }
    }
    case 'ManagedCluster':
      return ofCluster(name)
    case 'NodeOperation':
      return ofCluster(caches.operations.get(namespace, name)?.spec.clusterRef.name)
    default:
      return undefined
  }
}
