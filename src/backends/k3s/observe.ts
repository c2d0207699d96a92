/** The state of a member whose objects exist: its pods first, then its API server, then whether it is still the same cluster. */
import { PODS } from '../../api/core-resources.ts'
import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { entryOf } from '../../core/cleanup/object-state.ts'
import { isKubeError, type KubeError } from '../../kube/errors.ts'
import { isBackendError, type MemberProblem, type MemberState } from '../backend.ts'
import { failed, isReady, retrying } from '../host/causes.ts'
import { diagnosePods } from '../host/diagnose.ts'
import { typeOf, VOLUME_CLAIMS, VOLUMES } from '../host/kinds.ts'
import { databaseName } from './datastore.ts'
import { guestAccess, guestIdentity } from './guest.ts'
import { GUEST_KIND, type K3sMember, recorded } from './member.ts'
import { isEphemeral, K3S_ROLES, usesDatastore } from './render/input.ts'

/** kube-proxy needs a moment to route to a pod that has just become ready. */
const ROUTING_GRACE_MS = 10_000

/** Whether something is gone that cannot be created again without making it another cluster. */
export async function findLoss(member: K3sMember): Promise<MemberProblem | undefined> {
  const { host, target } = member
  const pod = recorded(member, PODS.kind).find(({ name }) => name === `${target.name}-server-0`)
  if (pod !== undefined && isEphemeral(target) && (await isDeleted(member, pod))) {
    const message = `server pod ${pod.name} was deleted or evicted, and the cluster's data with it. Set spec.cluster.persistence to survive this`
    return failed(Reason.DataLost, message)
  }
  for (const entry of [...recorded(member, 'Secret'), ...recorded(member, 'Service')]) {
    if ((await host.find(typeOf(entry), entry.name)) !== undefined) continue
    // Not DataLost, which ends a lease: the cluster may still work, and the object may be restored.
    const message = `${entry.kind} ${entry.name} was deleted from the host. Restore it, or lease another cluster`
    return failed(Reason.UnhealthyMember, message)
  }
  return undefined
}

/** On a lost node, a deleted pod stays until somebody removes the Node. */
async function isDeleted({ host }: K3sMember, { name, uid }: ManifestEntry): Promise<boolean> {
  const pod = await host.find(PODS, name)
  return pod?.metadata.uid !== uid || pod?.metadata.deletionTimestamp !== undefined
}

export async function observe(member: K3sMember): Promise<MemberState> {
  const { host, target, clock } = member
  const problem = await diagnosePods(host, target.uid, clock.now())
  const [known] = recorded(member, GUEST_KIND)
  const serving = host
    .cached(PODS, target.uid)
    .some((pod) => pod.metadata.labels?.[Label.role] === K3S_ROLES.server && isReady(pod))
  if (!serving) return problem ?? { state: 'Provisioning', message: 'waiting for the server pod' }
  const guest = await reachGuest(member)
  if ('state' in guest) return problem ?? guest
  if (known !== undefined && known.uid !== guest.uid) {
    return failed(Reason.DataLost, 'the server came back as an empty cluster: its volume or database was lost')
  }
  if (problem !== undefined) return problem
  const creationManifest = target.creationManifest ?? [guest, ...(await inventory(member))]
  return { state: 'Running', message: `the API server answers at ${guest.name}`, creationManifest }
}

async function reachGuest(member: K3sMember): Promise<ManifestEntry | MemberProblem> {
  const access = await guestAccess(member).catch((error: unknown) => {
    if (!isBackendError(error)) throw error
    return retrying(Reason.MemberUnreachable, `${error.message}. Check spec.cluster.expose`)
  })
  if ('state' in access) return access
  try {
    return { kind: GUEST_KIND, name: access.server, uid: await guestIdentity(access.kubeconfig) }
  } catch (error) {
    if (!isKubeError(error)) throw error
    return notAnswering(member, access.server, error)
  }
}

function notAnswering({ host, target, clock, inCluster }: K3sMember, server: string, error: KubeError): MemberProblem {
  const { status } = error.details
  if (status !== undefined) return { state: 'Provisioning', message: `the API server is not ready (HTTP ${status})` }
  const justChanged = host
    .cached(PODS, target.uid)
    .flatMap((pod) => pod.status?.conditions ?? [])
    .some(({ lastTransitionTime: at }) => at !== undefined && clock.now() - Date.parse(at) < ROUTING_GRACE_MS)
  if (justChanged) return { state: 'Provisioning', message: `waiting for the API server at ${server}` }
  const fix = inCluster
    ? 'Check the network policies of the host'
    : 'An operator outside the host cluster needs a route to that address; spec.cluster.expose selects it'
  return retrying(Reason.MemberUnreachable, `no answer from the API server at ${server}: ${error.message}. ${fix}`)
}

async function inventory({ host, target }: K3sMember): Promise<ManifestEntry[]> {
  const names = host.cached(VOLUME_CLAIMS, target.uid).flatMap(({ spec }) => spec.volumeName ?? [])
  const volumes = await Promise.all(names.map((name) => host.client.get(VOLUMES, { name })))
  const name = databaseName(target)
  const databases = usesDatastore(target) ? [{ kind: 'Database', name, uid: name }] : []
  return [...(await host.listAll(target.uid)), ...volumes].map(entryOf).concat(databases)
}
