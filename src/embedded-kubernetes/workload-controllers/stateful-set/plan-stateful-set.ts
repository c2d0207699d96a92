/**
 * Plans the next steps of a StatefulSet [k8s stateful set controller]. With OrderedReady, one reconcile takes only the
 * first step that applies.
 *
 * 1. Delete finished pods, so that they are recreated under the same names.
 * 2. Create missing pods from the lowest ordinal up. With OrderedReady, each waits until the lower ones are available.
 * 3. Delete the pods beyond `replicas`, highest ordinal first.
 * 4. Replace pods of an older template one at a time, from the highest ordinal down to the partition. Each waits until
 *    the higher ones are available, and with OrderedReady until all pods are.
 */

import { type ControllerRevision, STATEFUL_SETS, type StatefulSet } from '../../../api/builtin/apps.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../../api/builtin/storage.ts'
import { isDeleting } from '../../../api/resource.ts'
import type { Action, Note, Plan } from '../engine/plan.ts'
import { CREATE_BURST } from '../engine/pod-limit.ts'
import { availableInMs, isFinished, readinessOf } from '../objects/pods.ts'
import { planRevision, REVISION_HASH_LABEL, surplusRevisions, templateOf } from '../revisions/plan-revision.ts'
import { createMissingClaims, hasDoomedClaim, planClaimsOf } from './plan-claims.ts'
import { ordinalOf, renderPod } from './render-pod.ts'

export interface ObservedStatefulSet {
  readonly statefulSet: StatefulSet
  /** The pods that the StatefulSet controls. */
  readonly pods: readonly Pod[]
  readonly revisions: readonly ControllerRevision[]
  readonly claims: readonly PersistentVolumeClaim[]
}

interface Situation extends ObservedStatefulSet {
  readonly replicas: number
  readonly first: number
  readonly byOrdinal: ReadonlyMap<number, Pod>
  readonly updateRevision: string
  readonly currentRevision: string
  readonly isHealthy: (pod: Pod | undefined) => boolean
}

export function planStatefulSet(
  observed: ObservedStatefulSet,
  now: number,
): Plan<'ControllerRevision' | 'PersistentVolumeClaim' | 'Pod'> {
  const { statefulSet, pods, revisions } = observed
  if (isDeleting(statefulSet)) return { actions: [], notes: [] }
  const revision = planRevision({ type: STATEFUL_SETS, object: statefulSet, revisions })
  const { minReadySeconds = 0 } = statefulSet.spec
  const situation: Situation = {
    ...observed,
    replicas: statefulSet.spec.replicas ?? 1,
    first: statefulSet.spec.ordinals?.start ?? 0,
    byOrdinal: new Map(pods.map((pod) => [ordinalOf(pod), pod])),
    updateRevision: revision.name,
    currentRevision: knownRevision(observed) ?? revision.name,
    isHealthy: (pod) => pod !== undefined && !isDeleting(pod) && availableInMs(pod, minReadySeconds, now) === 0,
  }
  // The claims are patched first, so that with `whenScaled: Delete` a claim is owned by its pod before that pod is deleted.
  const steps = [...pods.flatMap((pod) => planClaimsOf(observed, pod)), ...podSteps(situation)]
  const inUse = new Set([situation.updateRevision, situation.currentRevision, ...pods.map(revisionOf)])
  const history = surplusRevisions(revisions, inUse, statefulSet.spec.revisionHistoryLimit ?? 10)
  const readiness = readinessOf(pods, minReadySeconds, now)
  const status = statusOf(situation, readiness)
  return {
    actions: [...revision.actions, ...steps, ...history],
    notes: [...ignoredFields(statefulSet), ...steps.flatMap((action) => noteOf(statefulSet, action))],
    status,
    statusIfRefused: () => status,
    requeueAfterMs: readiness.nextInMs,
  }
}

/** Returns `status.currentRevision`, or undefined if no ControllerRevision of that name exists. */
function knownRevision({ statefulSet, revisions }: ObservedStatefulSet): string | undefined {
  const name = statefulSet.status?.currentRevision
  return revisions.some(({ metadata }) => metadata.name === name) ? name : undefined
}

function revisionOf({ metadata }: Pod): string {
  return metadata.labels?.[REVISION_HASH_LABEL] ?? ''
}

const liveOf = (pods: readonly Pod[]): Pod[] => pods.filter((pod) => !isDeleting(pod))

/**
 * Returns the actions that create and delete pods. With OrderedReady, it stops at the first step that is unfinished.
 * With Parallel, all steps run at once, but pods are still updated one at a time.
 */
function podSteps(situation: Situation): Action<'PersistentVolumeClaim' | 'Pod'>[] {
  const parallel = situation.statefulSet.spec.podManagementPolicy === 'Parallel'
  const wanted = wantedSteps(situation, parallel)
  if (!parallel && wanted.blocked) return wanted.actions
  const condemned = condemnedSteps(situation, parallel)
  if (!parallel && condemned.blocked) return condemned.actions
  return [...wanted.actions, ...condemned.actions, ...updateSteps(situation)]
}

interface Steps {
  readonly actions: Action<'PersistentVolumeClaim' | 'Pod'>[]
  /** True if this step is unfinished, so that with OrderedReady the later steps must wait. */
  readonly blocked: boolean
}

function wantedSteps(situation: Situation, parallel: boolean): Steps {
  const actions: Action<'PersistentVolumeClaim' | 'Pod'>[] = []
  let blocked = false
  for (let ordinal = situation.first; ordinal < situation.first + situation.replicas; ordinal++) {
    const pod = situation.byOrdinal.get(ordinal)
    actions.push(...stepFor(situation, ordinal, pod))
    if (!situation.isHealthy(pod)) blocked = true
    if ((blocked && !parallel) || actions.length >= CREATE_BURST) break
  }
  return { actions, blocked }
}

function stepFor(
  situation: Situation,
  ordinal: number,
  pod: Pod | undefined,
): Action<'PersistentVolumeClaim' | 'Pod'>[] {
  if (pod === undefined) return hasDoomedClaim(situation, ordinal) ? [] : createSteps(situation, ordinal)
  return isFinished(pod) && !isDeleting(pod) ? [{ kind: 'Delete', type: PODS, object: pod }] : []
}

function createSteps(situation: Situation, ordinal: number): Action<'PersistentVolumeClaim' | 'Pod'>[] {
  const { statefulSet, revisions, updateRevision, currentRevision } = situation
  const revision = isKeptBack(situation, ordinal) ? currentRevision : updateRevision
  const former = revisions.find(({ metadata }) => metadata.name === revision)
  const template = revision === updateRevision ? statefulSet.spec.template : templateOf(former)
  const object = renderPod({ statefulSet, ordinal, revision, template: template ?? statefulSet.spec.template })
  return [...createMissingClaims(situation, ordinal), { kind: 'Create', type: PODS, object }]
}

/**
 * Reports whether a recreated pod gets the old template during a rolling update. That applies below the partition, or,
 * if no partition is set, to the ordinals that the update has not reached yet.
 */
function isKeptBack({ statefulSet, first, pods, currentRevision }: Situation, ordinal: number): boolean {
  const { type = 'RollingUpdate', rollingUpdate } = statefulSet.spec.updateStrategy ?? {}
  if (type !== 'RollingUpdate') return false
  return (
    ordinal <
    first + (rollingUpdate?.partition ?? liveOf(pods).filter((pod) => revisionOf(pod) === currentRevision).length)
  )
}

function condemnedSteps({ byOrdinal, first, replicas, isHealthy }: Situation, parallel: boolean): Steps {
  const beyond = [...byOrdinal].filter(([ordinal]) => ordinal < first || ordinal >= first + replicas)
  const [highest, ...others] = beyond.toSorted(([a], [b]) => b - a).map(([, pod]) => pod)
  if (highest === undefined) return { actions: [], blocked: false }
  // With OrderedReady, an unavailable surplus pod is deleted only if all other surplus pods are available.
  if (!parallel && !isHealthy(highest) && !others.every(isHealthy)) return { actions: [], blocked: true }
  const going = liveOf(parallel ? [highest, ...others] : [highest])
  return { actions: going.map((object) => ({ kind: 'Delete', type: PODS, object })), blocked: true }
}

/** Updates one pod at a time, from the highest ordinal down. */
function updateSteps({
  statefulSet,
  byOrdinal,
  first,
  replicas,
  updateRevision,
  isHealthy,
}: Situation): Action<'Pod'>[] {
  const { type = 'RollingUpdate', rollingUpdate } = statefulSet.spec.updateStrategy ?? {}
  if (type !== 'RollingUpdate') return []
  for (let ordinal = first + replicas - 1; ordinal >= first + (rollingUpdate?.partition ?? 0); ordinal--) {
    const pod = byOrdinal.get(ordinal)
    if (pod && !isDeleting(pod) && revisionOf(pod) !== updateRevision)
      return [{ kind: 'Delete', type: PODS, object: pod }]
    if (!isHealthy(pod)) break
  }
  return []
}

function statusOf(situation: Situation, readiness: { ready: number; available: number }): object {
  const { statefulSet, pods, replicas, updateRevision, currentRevision } = situation
  const live = liveOf(pods)
  const updated = live.filter((pod) => revisionOf(pod) === updateRevision).length
  const allUpdated =
    statefulSet.spec.updateStrategy?.type !== 'OnDelete' &&
    [updated, pods.length, readiness.ready].every((count) => count === replicas)
  const current = live.filter((pod) => revisionOf(pod) === currentRevision).length
  return {
    ...statefulSet.status,
    observedGeneration: statefulSet.metadata.generation ?? 0,
    replicas: pods.length,
    readyReplicas: readiness.ready,
    availableReplicas: readiness.available,
    updatedReplicas: updated,
    currentReplicas: allUpdated ? updated : current,
    updateRevision,
    currentRevision: allUpdated ? updateRevision : currentRevision,
    collisionCount: statefulSet.status?.collisionCount ?? 0,
  }
}

function ignoredFields({ metadata, spec, status }: StatefulSet): Note[] {
  const { maxUnavailable = 1 } = spec.updateStrategy?.rollingUpdate ?? {}
  if (maxUnavailable === 1 || status?.observedGeneration === metadata.generation) return []
  const message =
    'spec.updateStrategy.rollingUpdate.maxUnavailable has no effect, as in Kubernetes without its feature gate. Pods are updated one at a time.'
  return [{ type: 'Warning', reason: 'FieldsIgnored', message }]
}

function noteOf({ metadata }: StatefulSet, action: Action<string>): Note[] {
  if (action.kind !== 'Create' && action.kind !== 'Delete') return []
  const verb = action.kind === 'Create' ? 'create' : 'delete'
  const reason = action.kind === 'Create' ? 'SuccessfulCreate' : 'SuccessfulDelete'
  const what = `${verb} ${action.type.kind} ${action.object.metadata.name} in StatefulSet ${metadata.name}`
  return [{ type: 'Normal', reason, message: `${what} successful` }]
}
