/**
 * Plans the next step of a Deployment [k8s deployment controller]:
 *
 * 1. Find the current ReplicaSet by comparing pod templates, or create it unless the Deployment is paused.
 * 2. Give the current ReplicaSet the highest revision number, even after a rollback.
 * 3. Scale the ReplicaSets. Recreate removes all old pods first, and RollingUpdate stays within maxSurge and
 *    maxUnavailable.
 * 4. Once the rollout is complete or paused, delete the ReplicaSets beyond the history limit.
 * 5. Write the status, including the conditions that `kubectl rollout status` waits for.
 */

import { isDeepStrictEqual } from 'node:util'
import { DEPLOYMENTS, type Deployment, REPLICA_SETS, type ReplicaSet } from '../../../api/builtin/apps.ts'
import { LAST_APPLIED } from '../../../api/last-applied.ts'
import { type Draft, isDeleting } from '../../../api/resource.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Action, Note, Plan } from '../engine/plan.ts'
import { ownerReferenceTo } from '../objects/pods.ts'
import { sameTemplate, TEMPLATE_HASH_LABEL, templateHash } from '../objects/template-hash.ts'
import { desiredOf, limitsOf, REVISION, revisionOf, scaleAnnotations, specReplicas, sumOf } from './deployment-facts.ts'
import { planDeploymentStatus } from './deployment-status.ts'
import { isResized, planScales } from './plan-scales.ts'

export interface ObservedDeployment {
  readonly deployment: Deployment
  /** The ReplicaSets that the Deployment controls. */
  readonly replicaSets: readonly ReplicaSet[]
  /**
   * Returns the number of unfinished pods, including terminating ones, in all ReplicaSets but `current`. The Recreate
   * strategy waits for these pods.
   */
  readonly oldPodsLeft: (current: ReplicaSet | undefined) => number
}

export function planDeployment(observed: ObservedDeployment, now: number): Plan<'ReplicaSet'> {
  const { deployment } = observed
  if (isDeleting(deployment)) return { actions: [], notes: [] }
  const replicaSets = observed.replicaSets.filter((one) => !isDeleting(one)).toSorted(byAge)
  const current = replicaSets.find(({ spec }) => sameTemplate(spec.template, deployment.spec.template))
  const old = replicaSets.filter((one) => one !== current)
  const floors = replicaSets.map((one) => revisionOf(one) + (one === current ? 0n : 1n))
  const wanted = String([1n, ...floors].sort((a, b) => Number(a - b)).at(-1))
  const status = planDeploymentStatus({ deployment, current, replicaSets }, now)
  // If `replicas` has changed, the old ReplicaSets are rescaled before a new one is created, because the new one's
  // initial size depends on their sizes.
  const made =
    current === undefined && !old.some((one) => isResized(deployment, one))
      ? createCurrent(observed, old, wanted)
      : NONE
  const marks = current === undefined ? [] : markCurrent(deployment, current, wanted)
  // Scaling waits while the current ReplicaSet's annotations are updated, because both patches would write its
  // annotations and spec. That update triggers another reconcile.
  const scaled =
    marks.length > 0 ? NONE : planScales({ deployment, current, old, oldPodsLeft: observed.oldPodsLeft(current) })
  return {
    actions: [
      ...made.actions,
      ...marks,
      ...scaled.actions,
      ...cleanUp(deployment, old, status.isComplete && current !== undefined),
      ...markDeployment(deployment, made === NONE && current === undefined ? undefined : wanted),
    ],
    notes: [...made.notes, ...scaled.notes],
    status: status.status,
    requeueAfterMs: status.requeueAfterMs,
  }
}

const NONE: { actions: Action[]; notes: Note[] } = { actions: [], notes: [] }

function byAge(a: ReplicaSet, b: ReplicaSet): number {
  const order = (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? '')
  return order || byRevision(a, b) || a.metadata.name.localeCompare(b.metadata.name)
}

const byRevision = (a: ReplicaSet, b: ReplicaSet): number => Number(revisionOf(a) - revisionOf(b))

function createCurrent(
  { deployment, oldPodsLeft }: ObservedDeployment,
  old: readonly ReplicaSet[],
  revision: string,
): { actions: Action<'ReplicaSet'>[]; notes: Note[] } {
  const { spec, metadata } = deployment
  const mustWait = spec.strategy?.type === 'Recreate' && sumOf(old, specReplicas) + oldPodsLeft(undefined) > 0
  if (spec.paused || mustWait) return NONE
  const hash = templateHash(spec.template)
  const name = `${(metadata.name).slice(0, 240)}-${hash}`
  const replicas = firstReplicas(deployment, old)
  const labels = { ...spec.template.metadata?.labels, [TEMPLATE_HASH_LABEL]: hash }
  const object: Draft<ReplicaSet> = {
    metadata: omitUndefined({
      name,
      namespace: metadata.namespace,
      labels,
      annotations: { ...ownAnnotations(deployment), ...scaleAnnotations(deployment), [REVISION]: revision },
      ownerReferences: [ownerReferenceTo(DEPLOYMENTS, deployment)],
    }),
    spec: omitUndefined({
      replicas,
      minReadySeconds: spec.minReadySeconds,
      selector: { ...spec.selector, matchLabels: { ...spec.selector.matchLabels, [TEMPLATE_HASH_LABEL]: hash } },
      template: { ...spec.template, metadata: { ...spec.template.metadata, labels } },
    }),
  }
  const message = `Scaled up replica set ${name} from 0 to ${replicas}`
  const notes: Note[] = replicas > 0 ? [{ type: 'Normal', reason: 'ScalingReplicaSet', message }] : []
  return { actions: [{ kind: 'Create', type: REPLICA_SETS, object }], notes }
}

/** Returns the initial size of a new ReplicaSet: as many of the desired replicas as `maxSurge` allows beside the old ones. */
function firstReplicas(deployment: Deployment, old: readonly ReplicaSet[]): number {
  const desired = desiredOf(deployment)
  const { maxSurge } = limitsOf(deployment)
  const existing = sumOf(old, specReplicas)
  return Math.max(0, Math.min(desired, desired + maxSurge - existing))
}

/**
 * Returns the Deployment's annotations that are copied to its ReplicaSet. They include the change cause, which `kubectl
 * rollout history` reads there.
 */
function ownAnnotations({ metadata }: Deployment): Record<string, string> {
  const { [REVISION]: _, [LAST_APPLIED]: __, ...others } = metadata.annotations ?? {}
  return others
}

/** The annotation that lists the earlier revision numbers of a ReplicaSet that became the current one again, as after a rollback. */
const HISTORY = 'deployment.kubernetes.io/revision-history'

function markCurrent(deployment: Deployment, current: ReplicaSet, revision: string): Action[] {
  const before = current.metadata.annotations ?? {}
  const former = before[REVISION]
  const moved = former !== undefined && former !== revision
  const history = moved ? { [HISTORY]: [before[HISTORY], former].filter(Boolean).join(',') } : {}
  const annotations = {
    ...before,
    ...ownAnnotations(deployment),
    ...history,
    [REVISION]: revision,
  }
  const { minReadySeconds = 0 } = deployment.spec
  if (isDeepStrictEqual(before, annotations) && minReadySeconds === (current.spec.minReadySeconds ?? 0)) return []
  return [
    {
      kind: 'Patch',
      type: REPLICA_SETS,
      object: current,
      metadata: { annotations },
      spec: { ...current.spec, minReadySeconds },
    },
  ]
}

function markDeployment(deployment: Deployment, revision: string | undefined): Action[] {
  if (revision === undefined) return []
  const annotations = { ...deployment.metadata.annotations, [REVISION]: revision }
  return [{ kind: 'Patch', type: DEPLOYMENTS, object: deployment, metadata: { annotations }, subresource: 'status' }]
}

function cleanUp({ spec }: Deployment, old: readonly ReplicaSet[], isComplete: boolean): Action<'ReplicaSet'>[] {
  if (!isComplete && !spec.paused) return []
  const surplus = old.toSorted(byRevision).slice(0, Math.max(0, old.length - (spec.revisionHistoryLimit ?? 10)))
  const oldest = surplus.filter((one) => specReplicas(one) === 0 && (one.status?.replicas ?? 0) === 0)
  return oldest.map((object) => ({ kind: 'Delete', type: REPLICA_SETS, object }))
}
