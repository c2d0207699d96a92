/** Turns what Cluster API reports about a Cluster into a cause that a person can act on. The functions are pure. */
import { type CapiCluster, capiCondition, isPaused } from '../../api/cluster-api.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { KubeError } from '../../kube/errors.ts'
import type { MemberProblem } from '../backend.ts'
import { held, retrying } from '../parts/pods/causes.ts'

/**
 * How long Kobe waits before it shows a Cluster's conditions as a warning. Cluster API uses the same conditions for
 * normal progress and for problems.
 */
const QUIET_MS = 30_000
const MAX_MESSAGE_LENGTH = 600
const PAUSED = 'is paused. Remove spec.paused, or the annotation cluster.x-k8s.io/paused, from it'
export const LEFT_ALONE = 'Kobe will not delete it, so delete it yourself if nobody uses it'

export const isSlow = (since: string | undefined, now: number): boolean => now - Date.parse(since ?? '') > QUIET_MS

export const isInitialized = (cluster: CapiCluster): boolean =>
  capiCondition(cluster, 'ControlPlaneInitialized')?.status === 'True'

export const hasControlPlane = ({ spec }: CapiCluster): boolean => (spec.topology ?? spec.controlPlaneRef) !== undefined

/** Explains why a Cluster has no control plane or no kubeconfig yet. */
export function creationCause(cluster: CapiCluster, now: number): MemberProblem {
  const { name, creationTimestamp } = cluster.metadata
  if (isPaused(cluster)) return held(Reason.ClusterPaused, `Cluster ${name} ${PAUSED}`)
  if (!hasControlPlane(cluster) && cluster.status?.phase === 'Provisioned') {
    const message = `Cluster ${name} has its infrastructure but no control plane, so nothing creates its kubeconfig. Set spec.backend.capi.controlPlaneKind, or use topology`
    return held(Reason.KubeconfigUnusable, message)
  }
  const waiting = isInitialized(cluster) ? `Secret ${name}-kubeconfig does not exist, or has no key "value"` : undefined
  const why = waiting ?? reportedProblem(cluster) ?? 'Cluster API has not reported on it'
  const message = `waiting for Cluster ${name}: ${why}`
  return isSlow(creationTimestamp, now) ? retrying(Reason.ClusterNotReady, message) : { state: 'Provisioning', message }
}

function reportedProblem(cluster: CapiCluster): string | undefined {
  const { status } = cluster
  // The condition `Available` summarises the others. Cluster API before 1.9 has `Ready` instead.
  const conditions = ['Available', 'TopologyReconciled', 'Ready']
    .flatMap((type) => capiCondition(cluster, type) ?? [])
    .filter((condition) => condition.status !== 'True')
  const messages = [
    status?.failureMessage,
    status?.deprecated?.v1beta1?.failureMessage,
    ...conditions.map(({ message }) => message),
    conditions[0]?.reason,
  ]
  return oneLine(messages.find(Boolean))
}

/** Describes a Cluster that is being deleted, and what its deletion waits for. */
export function describeDeletion(cluster: CapiCluster): string {
  const { name, finalizers = [] } = cluster.metadata
  // A paused Cluster keeps the condition `Deleting=False`, so the pause has to be checked separately.
  if (isPaused(cluster)) return `Cluster ${name} (it ${PAUSED})`
  const deleting = capiCondition(cluster, 'Deleting')
  const reported = deleting?.status === 'True' ? oneLine(deleting.message || deleting.reason) : undefined
  const parts = [reported, finalizers.length > 0 && `held by finalizer ${finalizers.join(', ')}`].filter(Boolean)
  return parts.length === 0 ? `Cluster ${name}` : `Cluster ${name} (${parts.join('; ')})`
}

/** Joins a condition's message into one line of limited length. Cluster API writes messages as nested lists with one item on each line. */
function oneLine(message: string | undefined): string | undefined {
  const line = message
    ?.trim()
    .replace(/^\* /, '')
    .replace(/(:?)\s*\n\s*(?:\* )?/g, (_match, colon: string) => (colon ? ': ' : '; '))
  return line !== undefined && line.length > MAX_MESSAGE_LENGTH ? `${line.slice(0, MAX_MESSAGE_LENGTH)}...` : line
}

/** Explains a server error or a refusal (Forbidden, Invalid or BadRequest) from the host. Returns undefined for other errors. */
export function refusalCause(error: KubeError): MemberProblem | undefined {
  if (error.code === 'ServerError') {
    // Every write to a Cluster passes through a webhook of Cluster API's manager, so a server error suggests that the manager is down.
    const message = `Cluster API does not answer. Check that its manager and its providers run: ${error.message}`
    return held(Reason.ClusterApiUnavailable, message)
  }
  if (!['Forbidden', 'Invalid', 'BadRequest'].includes(error.code)) return undefined
  // An RBAC denial names the resource in `details.kind`. A webhook may also answer Forbidden, but does not name it.
  const lacksRights = error.code === 'Forbidden' && error.details.kind !== undefined
  const grant = ['namespaces', 'rolebindings'].includes(error.details.kind ?? '')
    ? 'Set the chart value rbac.clusterApi.namespaces, or apply deploy/rbac/cluster-api-namespaces.yaml'
    : 'Set the chart value rbac.clusterApi.pools, or apply deploy/rbac/cluster-api.yaml'
  const fix = lacksRights ? grant : 'Check spec.backend.capi and spec.cluster.version'
  return held(Reason.HostRefused, `the host refuses: ${error.message}. ${fix}`)
}
