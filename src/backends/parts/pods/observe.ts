/**
 * Determines the state of a member whose objects exist. It checks the pods, then the API server, and then whether the
 * cluster still has its original data.
 */
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { ManifestEntry } from '../../../api/v1alpha1/cluster-instance.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { entryOf } from '../../../core/cleanup/object-state.ts'
import { isKubeError, type KubeError } from '../../../kube/errors.ts'
import { isBackendError, type MemberProblem, type MemberState } from '../../backend.ts'
import { SERVER_ROLE } from '../render/manifest.ts'
import { failed, isReady, removalCause, retrying } from './causes.ts'
import { diagnosePods } from './diagnose.ts'
import { guestAccess, systemNamespace } from './guest.ts'
import { typeOf } from './kinds.ts'
import { GUEST_KIND, type HostMember, recorded } from './member.ts'

/**
 * How long after a change of its pods an unreachable API server still counts as starting. On a busy node, a server
 * passes its probe long before it serves requests, and kube-proxy is slow to route to it.
 */
const STARTING_GRACE_MS = 120_000
/**
 * For `withinMs` after a pod changes, an unreachable API server is retried every `pollMs`. kube-proxy usually routes to
 * a new pod within a second or two, and no event says when.
 */
const ROUTE = { withinMs: 4000, pollMs: 200 }

/** Returns a failure if a part of the member is gone that cannot be recreated without making it a different cluster. */
export async function findLoss(member: HostMember): Promise<MemberProblem | undefined> {
  const { host, target } = member
  const pod = recorded(member, PODS.kind).find(({ name }) => name === `${target.name}-server-0`)
  const loss = pod !== undefined && member.driver.isEphemeral(target) ? await podLoss(member, pod) : undefined
  if (loss !== undefined) return loss
  for (const entry of [...recorded(member, 'Secret'), ...recorded(member, 'Service')]) {
    if ((await host.find(typeOf(entry), entry.name)) !== undefined) continue
    // The reason is not DataLost, which would end a lease, because the cluster may still work and the object may be restored.
    const message = `${entry.kind} ${entry.name} was deleted from the host. Restore it, or lease another cluster`
    return failed(Reason.UnhealthyMember, message)
  }
  return await member.driver.checkOutside?.(member)
}

/**
 * Returns a DataLost failure if the server pod that held the cluster's data is gone, failed or terminating. A
 * terminating pod counts as lost, because on a lost node it stays until somebody removes the Node.
 */
async function podLoss({ host }: HostMember, { name, uid }: ManifestEntry): Promise<MemberProblem | undefined> {
  const found = await host.find(PODS, name)
  const pod = found?.metadata.uid === uid ? found : undefined
  if (pod !== undefined && pod.metadata.deletionTimestamp === undefined && pod.status?.phase !== 'Failed')
    return undefined
  // The StatefulSet controller replaces an evicted pod at once, and then only Events have the reason.
  const events = await host.events({ metadata: { name, uid } }).catch((error: unknown) => {
    if (!isKubeError(error)) throw error
    // The loss is reported even if its reason cannot be read.
    return []
  })
  const why = removalCause(pod, events)
  const what = why === undefined ? 'was deleted or evicted' : `was evicted (${why})`
  const fix = /ephemeral.* limit/.test(why ?? '')
    ? 'Raise spec.resources.limits.ephemeral-storage'
    : 'Set spec.cluster.persistence to survive this'
  return failed(Reason.DataLost, `server pod ${name} ${what}, and the cluster's data went with it. ${fix}`)
}

export async function observe(member: HostMember): Promise<MemberState> {
  const { host, target, clock } = member
  const problem = await diagnosePods(host, target.uid, clock.now())
  const [known] = recorded(member, GUEST_KIND)
  const serving = host
    .cached(PODS, target.uid)
    .some((pod) => pod.metadata.labels?.[Label.role] === SERVER_ROLE && mayServe(pod))
  if (!serving) return problem ?? { state: 'Provisioning', message: 'waiting for the server pod' }
  const guest = await reachGuest(member)
  if ('state' in guest) return firstCause(problem, guest)
  if (known !== undefined && known.uid !== guest.uid) {
    return failed(Reason.DataLost, 'the server came back as an empty cluster: its volume or database was lost')
  }
  if (problem !== undefined) return problem
  const creationManifest = target.creationManifest ?? [guest, ...(await inventory(member))]
  return { state: 'Running', message: `the API server answers at ${guest.name}`, creationManifest, ...validity(member) }
}

/**
 * Chooses between the pods' problem and the guest's. The pods' problem wins, unless it has no reason and the guest
 * reports a refusal by the host. That refusal then explains why the pod is not ready.
 */
const firstCause = (ofPods: MemberProblem | undefined, ofGuest: MemberProblem): MemberProblem =>
  ofGuest.reason === Reason.HostRefused && ofPods?.reason === undefined ? ofGuest : (ofPods ?? ofGuest)

/**
 * Asks for another check in 30 s if the member is leased and can report problems about itself. An idle member needs
 * none, because it is probed anyway.
 */
const validity = ({ driver, target }: HostMember) =>
  driver.reportedProblem && target.leased ? { validForMs: 30_000 } : {}

/** The name of the only container of a vkobe member with the embedded control plane. */
export const CONTROL_PLANE_CONTAINER = 'control-plane'

/**
 * Reports whether a pod's API server may answer. The pod need not be Ready: a vkobe member's API server also answers
 * while its syncer refuses to start, as the syncer does on an empty store.
 */
function mayServe(pod: Pod): boolean {
  const { initContainerStatuses: sidecars = [], containerStatuses: [first] = [] } = pod.status ?? {}
  const isRunning = first?.name === CONTROL_PLANE_CONTAINER && first.state?.running !== undefined
  return isReady(pod) || sidecars.at(-1)?.ready === true || isRunning
}

async function reachGuest(member: HostMember): Promise<ManifestEntry | MemberProblem> {
  const access = await guestAccess(member).catch((error: unknown) => {
    if (!isBackendError(error)) throw error
    return retrying(Reason.MemberUnreachable, `${error.message}. Check spec.cluster.expose`)
  })
  if ('state' in access) return access
  try {
    const system = await systemNamespace(access.kubeconfig)
    return (
      member.driver.reportedProblem?.(system) ?? { kind: GUEST_KIND, name: access.server, uid: system.metadata.uid }
    )
  } catch (error) {
    if (!isKubeError(error)) throw error
    return notAnswering(member, access.server, error)
  }
}

function notAnswering({ host, target, clock, inCluster }: HostMember, server: string, error: KubeError): MemberProblem {
  const { status } = error.details
  if (status !== undefined) return { state: 'Provisioning', message: `the API server is not ready (HTTP ${status})` }
  const changedWithin = (ms: number): boolean =>
    host
      .cached(PODS, target.uid)
      .flatMap((pod) => pod.status?.conditions ?? [])
      .some(({ lastTransitionTime: at }) => at !== undefined && clock.now() - Date.parse(at) < ms)
  const starting = { state: 'Provisioning', message: `the API server at ${server} is still starting` } as const
  if (changedWithin(ROUTE.withinMs)) return { ...starting, validForMs: ROUTE.pollMs }
  if (changedWithin(STARTING_GRACE_MS)) return starting
  const fix = inCluster
    ? 'Check the network policies of the host'
    : 'An operator outside the host cluster needs a route to that address; spec.cluster.expose selects it'
  return retrying(Reason.MemberUnreachable, `no answer from the API server at ${server}: ${error.message}. ${fix}`)
}

async function inventory(member: HostMember): Promise<ManifestEntry[]> {
  const { host, target, driver } = member
  const names = host.cached(VOLUME_CLAIMS, target.uid).flatMap(({ spec }) => spec.volumeName ?? [])
  const volumes = await Promise.all(names.map((name) => host.client.get(PERSISTENT_VOLUMES, { name })))
  return [...(await host.listAll(target.uid)), ...volumes].map(entryOf).concat(await driver.findOutside(member))
}
