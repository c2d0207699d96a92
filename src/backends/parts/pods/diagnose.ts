/**
 * Finds out why the pods of a member are not ready. Events are read only for pending pods, unbound claims and
 * StatefulSets that lack pods.
 */

import { STATEFUL_SETS, type StatefulSet } from '../../../api/builtin/apps.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import type { MemberProblem } from '../../backend.ts'
import { admissionCause, claimCause, isReady, podCause, sandboxCause } from './causes.ts'
import type { HostNamespace } from './host-namespace.ts'

const FIRST_RETRY_MS = 15_000
const MAX_RETRY_MS = 240_000

/** Returns why a member's pods are not ready, or undefined if every pod of all its StatefulSets is ready. */
export async function diagnosePods(host: HostNamespace, uid: string, now: number): Promise<MemberProblem | undefined> {
  const pods = host.cached(PODS, uid)
  // Reversing the order by name puts servers before agents, whose problems usually follow from those of the servers.
  const unready = pods.filter((pod) => !isReady(pod)).reverse()
  const short = host.cached(STATEFUL_SETS, uid).filter((set) => podsOf(set, pods).length < (set.spec.replicas ?? 1))
  const unbound = host.cached(VOLUME_CLAIMS, uid).filter(({ status }) => status?.phase !== 'Bound')
  const causes = await Promise.all([
    ...short.reverse().map((set) => diagnoseAdmission(host, set, now)),
    ...unbound.map(async (claim) => claimCause(claim, await host.events(claim), now)),
    ...unready.map((pod) => diagnosePod(host, pod)),
  ])
  const [waitingFor] = [...unready, ...short]
  if (waitingFor === undefined) return undefined
  const message = `waiting for ${waitingFor.kind} ${waitingFor.metadata.name} to become ready`
  return causes.find((cause) => cause !== undefined) ?? { state: 'Provisioning', message }
}

const podsOf = (set: StatefulSet, pods: readonly Pod[]): Pod[] =>
  pods.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid))

async function diagnosePod(host: HostNamespace, pod: Pod): Promise<MemberProblem | undefined> {
  return podCause(pod) ?? (pod.status?.phase === 'Pending' ? sandboxCause(pod, await host.events(pod)) : undefined)
}

async function diagnoseAdmission(host: HostNamespace, set: StatefulSet, now: number) {
  const cause = admissionCause(await host.events(set), host.name)
  const { uid, annotations, creationTimestamp } = set.metadata
  const lastTry = Date.parse(annotations?.[Annotation.retriedAt] ?? creationTimestamp ?? '')
  // Each wait is as long as the StatefulSet's age at the last retry, which doubles the intervals without a counter.
  const waitMs = Math.min(Math.max(lastTry - Date.parse(creationTimestamp ?? ''), FIRST_RETRY_MS), MAX_RETRY_MS)
  if (cause !== undefined && now - lastTry >= waitMs) {
    // Updating an annotation makes the StatefulSet controller retry at once. Otherwise it backs off for up to 16
    // minutes, and does not notice that a quota or policy has changed.
    const metadata = { uid, annotations: { [Annotation.retriedAt]: new Date(now).toISOString() } }
    await host.client.patch(STATEFUL_SETS, refOf(set), { type: 'merge', body: { metadata } })
  }
  return cause
}
