/**
 * What a Deployment needs next [k8s deployment controller]. In order:
 *
 *   1. the ReplicaSet of the present template is found by comparing templates, or made (unless paused)
 *   2. revisions: the present one has the highest number, also after a rollback
 *   3. scaling: Recreate ends all old pods first; RollingUpdate keeps within maxSurge and maxUnavailable
 *   4. ReplicaSets beyond the history limit go, once the rollout is complete
 *   5. status, with the conditions that end `kubectl rollout status`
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
  /** The ReplicaSets that it controls. */
  readonly replicaSets: readonly ReplicaSet[]
  /** Pods of old ReplicaSets that still exist, ending or not: Recreate waits for them. */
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
  // A resize comes first, because the room for a new ReplicaSet depends on it.
  const made =
    current === undefined && !old.some((one) => isResized(deployment, one))
      ? createCurrent(observed, old, wanted)
      : NONE
  const marks = current === undefined ? [] : markCurrent(deployment, current, wanted)
  // Both would write the annotations and the spec of one ReplicaSet. The marks bring another pass.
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

/** Returns as many replicas as the surge allows. */
function firstReplicas(deployment: Deployment, old: readonly ReplicaSet[]): number {
  const desired = desiredOf(deployment)
  const { maxSurge } = limitsOf(deployment)
  const existing = sumOf(old, specReplicas)
  return Math.max(0, Math.min(desired, desired + maxSurge - existing))
}

/** The change cause is copied to the ReplicaSet, where `kubectl rollout history` reads it. */
function ownAnnotations({ metadata }: Deployment): Record<string, string> {
  const { [REVISION]: _, [LAST_APPLIED]: __, ...others } = metadata.annotations ?? {}
  return others
}

/** The revision history of a ReplicaSet that becomes the present one again. */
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
