/**
 * Enforces a pool's `maxLeasedPerTeam`. A team has that many numbered places in the pool, and a lease takes one before it
 * reserves a member. Taking a place is the creation of a ConfigMap whose name contains the number, so the API server gives
 * each place to only one lease, even if two operators with stale caches bind at the same time.
 *
 * IMPORTANT: a lease keeps its place until it has ended, even if it loses its member and waits again. An operator that
 * was paused may still reserve a member for it, and no precondition could stop that write.
 *
 * Leases that were bound before the limit was set have no place, and are counted from the cache.
 */
import type { ConfigMap } from '../../api/builtin/core.ts'
import { type Draft, ownerReference } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { sha256Hex } from '../../base/sha256.ts'
import { teamOf } from '../access/owner.ts'
import type { LeaseAction } from './action.ts'
import { isActive, isOver, isPending } from './lease-state.ts'
import type { LeaseObserved, TeamStanding } from './observed.ts'

/** Returns the key that all places of one team in one pool share. With the UID, a new pool of the same name starts empty. */
export const placeKey = (pool: ClusterPool, lease: ClusterLease): string => `${pool.metadata.uid} ${teamOf(lease)}`
export const keyOfPlace = ({ data }: ConfigMap): string | undefined => data?.['team']

/** Returns the lease that has taken a place. There is none after `kubectl delete --cascade=orphan`. */
export const takerOf = ({ metadata }: ConfigMap) =>
  metadata.ownerReferences?.find(({ kind }) => kind === CLUSTER_LEASES.kind)

const numberOf = ({ metadata: { name } }: ConfigMap): number => Number(name.slice(name.lastIndexOf('-') + 1))

/** Returns the team's places that no lease has taken, lowest first, but at most `count` of them. */
export function vacancies(places: readonly ConfigMap[], count: number): NonNullable<TeamStanding['vacancy']>[] {
  const byNumber = new Map(places.map((place) => [numberOf(place), place]))
  const found = []
  for (let number = 1; found.length < count; number += 1) {
    const place = byNumber.get(number)
    if (place === undefined || takerOf(place) === undefined) found.push({ number, orphan: place })
  }
  return found
}

function renderPlace(pool: ClusterPool, lease: ClusterLease, number: number): Draft<ConfigMap> {
  const team = placeKey(pool, lease)
  return {
    metadata: omitUndefined({
      name: `kobe-place-${sha256Hex(team).slice(0, 20)}-${number}`,
      namespace: lease.metadata.namespace,
      labels: { [Label.managedBy]: OPERATOR_NAME, [Label.teamPlace]: pool.metadata.name },
      ownerReferences: [ownerReference(CLUSTER_LEASES, lease.metadata)],
    }),
    data: { team },
  }
}

/** Returns the actions that a lease must finish before it may reserve a member. There are none if it needs no place. */
export function takePlace({ lease, pool, team }: LeaseObserved): LeaseAction[] {
  if (pool === undefined || team?.vacancy === undefined) return []
  const { number, orphan } = team.vacancy
  const cleared: LeaseAction[] = orphan === undefined ? [] : [{ kind: 'LeavePlace', place: orphan }]
  return [...cleared, { kind: 'TakePlace', place: renderPlace(pool, lease, number) }]
}

/**
 * Returns the actions that give back the places of an ended lease. An active lease gives back all but its lowest, because
 * two operators can each take one for it. No operator ever removes that lowest one, whichever of the places it sees.
 */
export function leavePlaces({ lease, places = [] }: LeaseObserved): LeaseAction[] {
  const surplus = places.toSorted((left, right) => numberOf(left) - numberOf(right)).slice(isOver(lease) ? 0 : 1)
  return surplus.map((place) => ({ kind: 'LeavePlace', place }))
}

export const describeTeamLimit = (team: string, limit: number): string =>
  `team ${team} may hold ${plural(limit, 'cluster')} of this pool at a time (spec.maxLeasedPerTeam)`

/**
 * Returns how many of the queued leases could be served under the pool's limit, so that the pool creates no members
 * for the others. `leases` are all leases of the pool.
 */
export function teamDemand(
  pool: ClusterPool,
  leases: readonly ClusterLease[],
  queued: readonly ClusterLease[],
): number {
  const limit = pool.spec.maxLeasedPerTeam
  if (limit === undefined || queued.length === 0) return queued.length
  const active = Map.groupBy(leases.filter(isActive), teamOf)
  let demand = 0
  for (const [team, { length: waiting }] of Map.groupBy(queued, teamOf)) {
    const held = (active.get(team)?.length ?? 0) - waiting
    demand += Math.max(0, Math.min(waiting, limit - held))
  }
  return demand
}

/** Counts the leases that have a cluster or are being bound to one. */
export const countHolding = (leases: readonly ClusterLease[]): number =>
  leases.filter((lease) => isActive(lease) && (!isPending(lease) || lease.status?.binding !== undefined)).length
