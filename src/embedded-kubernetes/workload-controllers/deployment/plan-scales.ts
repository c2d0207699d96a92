/**
 * Decides how many replicas each ReplicaSet of a Deployment should have.
 *
 * - If the Deployment is paused, or its `replicas` changes under RollingUpdate, the ReplicaSets that have replicas
 *   share the desired number in proportion to their sizes.
 * - With Recreate, the old ReplicaSets are scaled to 0, and the current one is scaled up once all their pods are gone.
 * - With RollingUpdate, the current ReplicaSet grows as far as `maxSurge` allows. The old ones then lose their
 *   unavailable pods first, and then available ones down to `desired - maxUnavailable`.
 */

import { type Deployment, REPLICA_SETS, type ReplicaSet } from '../../../api/builtin/apps.ts'
import type { Action, Note } from '../engine/plan.ts'
import {
  availableReplicas,
  DESIRED_REPLICAS,
  desiredOf,
  limitsOf,
  MAX_REPLICAS,
  scaleAnnotations,
  specReplicas,
  sumOf,
} from './deployment-facts.ts'

interface ScaleInput {
  readonly deployment: Deployment
  readonly current: ReplicaSet | undefined
  /** The ReplicaSets of earlier templates, oldest first. */
  readonly old: readonly ReplicaSet[]
  readonly oldPodsLeft: number
}

/** Maps each ReplicaSet to its desired replicas. */
type Scales = Map<ReplicaSet, number>

export function planScales(input: ScaleInput): { actions: Action[]; notes: Note[] } {
  const { deployment } = input
  const wanted = [...wantedScales(input)]
  const differs = ([one, replicas]: [ReplicaSet, number]): boolean => specReplicas(one) !== replicas
  const writes = wanted.filter((entry) => differs(entry) || isResized(deployment, entry[0]))
  return { actions: writes.map((entry) => scale(deployment, ...entry)), notes: wanted.filter(differs).map(noteOf) }
}

/** Reports whether the ReplicaSet has replicas and was last scaled for a different `replicas` of the Deployment. */
export function isResized(deployment: Deployment, one: ReplicaSet): boolean {
  const recorded = one.metadata.annotations?.[DESIRED_REPLICAS]
  return specReplicas(one) > 0 && recorded !== undefined && Number(recorded) !== desiredOf(deployment)
}

function wantedScales(input: ScaleInput): Scales {
  const { deployment, current, old } = input
  const all = current === undefined ? old : [...old, current]
  if (deployment.spec.paused) return sharedScales(input, all)
  if (limitsOf(deployment).type === 'Recreate') return recreateScales(input)
  return all.some((one) => isResized(deployment, one)) ? sharedScales(input, all) : rollingScales(input)
}

function sharedScales({ deployment, current, old }: ScaleInput, all: readonly ReplicaSet[]): Scales {
  const desired = desiredOf(deployment)
  const active = all.filter((one) => specReplicas(one) > 0)
  if (active.length <= 1) return new Map((active.length === 1 ? active : all.slice(-1)).map((one) => [one, desired]))
  const isSaturated =
    current &&
    !isResized(deployment, current) &&
    specReplicas(current) === desired &&
    availableReplicas(current) === desired
  return isSaturated ? new Map(old.map((one) => [one, 0])) : proportionalScales(deployment, active)
}

/**
 * Spreads a change of the Deployment's size over its ReplicaSets, in proportion to their sizes. The largest is scaled
 * first and takes the remainder from rounding. Of two with the same size, the newer one grows first and the older one
 * shrinks first.
 */
function proportionalScales(deployment: Deployment, active: readonly ReplicaSet[]): Scales {
  const desired = desiredOf(deployment)
  const total = sumOf(active, specReplicas)
  const allowed = desired && desired + limitsOf(deployment).maxSurge
  const grows = allowed > total
  const ordered = (grows ? active.toReversed() : active).toSorted((a, b) => specReplicas(b) - specReplicas(a))
  let left = allowed - total
  const shares = ordered.map((one) => {
    const allowedBefore = Number(one.metadata.annotations?.[MAX_REPLICAS]) || total
    const fair = Math.round((specReplicas(one) * allowed) / allowedBefore) - specReplicas(one)
    const change = left && (grows ? Math.min(fair, left) : Math.max(fair, left))
    left -= change
    return [one, specReplicas(one) + change] as const
  })
  return new Map(shares.map(([one, replicas], at) => [one, Math.max(0, replicas + (at === 0 ? left : 0))]))
}

function recreateScales({ deployment, current, old, oldPodsLeft }: ScaleInput): Scales {
  const scales: Scales = new Map(old.map((one) => [one, 0]))
  const ended = oldPodsLeft === 0 && sumOf(old, specReplicas) === 0
  if (current !== undefined && ended) scales.set(current, desiredOf(deployment))
  return scales
}

function rollingScales({ deployment, current, old }: ScaleInput): Scales {
  const scales: Scales = new Map()
  if (current === undefined) return scales
  const desired = desiredOf(deployment)
  const { maxSurge, maxUnavailable } = limitsOf(deployment)
  const total = sumOf(old, specReplicas) + specReplicas(current)
  const grown =
    specReplicas(current) + Math.max(0, Math.min(desired + maxSurge - total, desired - specReplicas(current)))
  scales.set(current, specReplicas(current) > desired ? desired : grown)
  // Like kube-controller-manager, this never scales up and down in the same reconcile, so that pods are removed only on
  // the basis of observed state.
  if (scales.get(current) !== specReplicas(current)) return scales
  shrinkOld({ scales, old, current, minAvailable: desired - maxUnavailable, total })
  return scales
}

interface Shrink {
  readonly scales: Scales
  readonly old: readonly ReplicaSet[]
  readonly current: ReplicaSet
  readonly minAvailable: number
  readonly total: number
}

function shrinkOld({ scales, old, current, minAvailable, total }: Shrink): void {
  const notYetAvailable = specReplicas(current) - availableReplicas(current)
  let mayGo = total - minAvailable - notYetAvailable
  if (mayGo <= 0) return
  for (const one of old) {
    const unhealthy = specReplicas(one) - availableReplicas(one)
    const going = Math.max(0, Math.min(unhealthy, mayGo))
    scales.set(one, specReplicas(one) - going)
    mayGo -= going
  }
  let spare = sumOf([...old, current], availableReplicas) - minAvailable
  for (const one of old) {
    const replicas = scales.get(one) ?? 0
    const going = Math.max(0, Math.min(replicas, spare, availableReplicas(one)))
    scales.set(one, replicas - going)
    spare -= going
  }
}

function scale(deployment: Deployment, object: ReplicaSet, replicas: number): Action {
  const annotations = { ...object.metadata.annotations, ...scaleAnnotations(deployment) }
  return { kind: 'Patch', type: REPLICA_SETS, object, metadata: { annotations }, spec: { ...object.spec, replicas } }
}

function noteOf([one, replicas]: [ReplicaSet, number]): Note {
  const from = specReplicas(one)
  const direction = replicas > from ? 'up' : 'down'
  const message = `Scaled ${direction} replica set ${one.metadata.name} from ${from} to ${replicas}`
  return { type: 'Normal', reason: 'ScalingReplicaSet', message }
}
