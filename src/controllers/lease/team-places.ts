/** Reads from the caches how much room a team has under its pool's `maxLeasedPerTeam`, and writes the places of leases. */
import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import type { Draft } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { teamOf } from '../../core/access/owner.ts'
import type { Allowance } from '../../core/lease/assign.ts'
import { isActive, isPending } from '../../core/lease/lease-state.ts'
import type { TeamStanding } from '../../core/lease/observed.ts'
import { countHolding, keyOfPlace, placeKey, takerOf, vacancies } from '../../core/lease/team-limit.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fenceOf } from '../../kube/fenced-patch.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { ControllerDeps } from '../deps.ts'

/** The index of active leases by pool and team, and of places by `placeKey`. */
const BY_TEAM = 'team'
/** The index of places by the UID of their lease. */
const BY_TAKER = 'taker'

/** What the binder knows about a lease's member. */
interface Choices {
  /** Reports whether the lease has a member, or has stored its choice of one. */
  hasMember(lease: ClusterLease): boolean
  /** Reports whether the binder has chosen a member for the lease, which may not be stored yet. */
  isAssumed(lease: ClusterLease): boolean
}

const teamIn = (lease: ClusterLease): string => `${lease.spec.poolRef} ${teamOf(lease)}`

export class TeamPlaces {
  readonly #caches: ControllerDeps['caches']
  readonly #choices: Choices

  constructor(caches: ControllerDeps['caches'], choices: Choices) {
    this.#caches = caches
    this.#choices = choices
    caches.leases.addIndex(BY_TEAM, (lease) => (isActive(lease) ? [teamIn(lease)] : []))
    caches.places.addIndex(BY_TEAM, (place) => [keyOfPlace(place) ?? []].flat())
    caches.places.addIndex(BY_TAKER, (place) => [takerOf(place)?.uid ?? []].flat())
  }

  /** Returns the places that a lease has taken. */
  of({ metadata }: ClusterLease): readonly ConfigMap[] {
    return this.#caches.places.byIndex(BY_TAKER, metadata.uid)
  }

  /**
   * Returns a function that tells how many more of its queued leases a lease's team can have served, or undefined if the
   * pool has no limit. Each team is counted once.
   */
  room(pool: ClusterPool | undefined): Allowance | undefined {
    const limit = pool?.spec.maxLeasedPerTeam
    if (pool === undefined || limit === undefined) return undefined
    const known = new Map<string, { readonly room: number; readonly takers: ReadonlySet<string> }>()
    return (lease) => {
      const counted = known.getOrInsertComputed(teamOf(lease), () => {
        const { used, chosen, takers } = this.#count(pool, lease)
        return { room: limit - used - chosen.length, takers }
      })
      return counted.takers.has(lease.metadata.uid) ? undefined : counted.room
    }
  }

  /** Counts the clusters that a lease's team holds in its pool, or is about to. */
  readonly heldBy = (lease: ClusterLease): number => {
    const { hasMember, isAssumed } = this.#choices
    return this.#caches.leases.byIndex(BY_TEAM, teamIn(lease)).filter((one) => isAssumed(one) || hasMember(one)).length
  }

  /** Returns the standing of a lease's team, or undefined if the lease needs no place or has one. */
  standing(lease: ClusterLease): TeamStanding | undefined {
    const pool = this.#caches.pools.get(lease.metadata.namespace, lease.spec.poolRef)
    const limit = pool?.spec.maxLeasedPerTeam
    if (pool === undefined || limit === undefined || !isPending(lease) || this.of(lease).length > 0) return undefined
    const { uid } = lease.metadata
    const { places, others, used, chosen } = this.#count(pool, lease, uid)
    // Leases that are bound at the same time take different places, so that they do not all race for the lowest.
    const ahead = chosen.filter(({ metadata }) => metadata.uid < uid).length
    const vacancy = used + ahead < limit ? vacancies(places, ahead + 1).at(-1) : undefined
    return { isFull: countHolding(others) >= limit, vacancy }
  }

  /** `used` counts the taken places and the members that are held without one. `chosen` are the leases that are about to take one. */
  #count(pool: ClusterPool, lease: ClusterLease, exceptUid?: string) {
    const { hasMember, isAssumed } = this.#choices
    const places = this.#caches.places.byIndex(BY_TEAM, placeKey(pool, lease))
    const taken = places.flatMap((place) => takerOf(place)?.uid ?? [])
    const takers = new Set(taken)
    const others = this.#caches.leases
      .byIndex(BY_TEAM, teamIn(lease))
      .filter(({ metadata }) => metadata.uid !== exceptUid)
    const placeless = others.filter(({ metadata }) => !takers.has(metadata.uid))
    const chosen = placeless.filter((other) => isAssumed(other) && !hasMember(other))
    return { places, takers, others, used: taken.length + placeless.filter(hasMember).length, chosen }
  }
}

/** Creates a place, and returns false if it exists. The existing one is read, so that the next plan does not choose it again. */
export async function createPlace({ client, caches }: ControllerDeps, place: Draft<ConfigMap>): Promise<boolean> {
  try {
    caches.places.record(await client.create(CONFIG_MAPS, place))
    return true
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
    const { name = '', namespace } = place.metadata
    const present = await getIfPresent(client, CONFIG_MAPS, omitUndefined({ name, namespace }))
    if (present !== undefined) caches.places.record(present)
    return false
  }
}

/** Deletes a place. After a conflict it is read again, because another lease may have taken its name since. */
export async function deletePlace({ client, caches }: ControllerDeps, place: ConfigMap): Promise<void> {
  try {
    await client.delete(CONFIG_MAPS, refOf(place), fenceOf(place))
  } catch (error) {
    if (!isKubeError(error, 'NotFound', 'Conflict')) throw error
    const present = await getIfPresent(client, CONFIG_MAPS, refOf(place))
    if (present !== undefined) return caches.places.record(present)
  }
  caches.places.recordDeletion(place)
}
