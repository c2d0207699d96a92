/**
 * Determines the state of a member whose Cluster exists. The member counts as running once its control plane answers.
 * Cluster API's condition `Available` would come too late: it waits for the nodes, which wait for a network plugin,
 * which is often an addon.
 */
import { SECRETS } from '../../api/builtin/core.ts'
import type { CapiCluster } from '../../api/cluster-api.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { entryOf } from '../../core/cleanup/object-state.ts'
import { createGuestClient } from '../../kube/client/kube-client.ts'
import { kubeconfigConnection } from '../../kube/client/kubeconfig.ts'
import { refuseKubeconfig } from '../../kube/client/kubeconfig-check.ts'
import { systemClock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { secretText } from '../../kube/secret-data.ts'
import type { MemberProblem, MemberState, MemberTarget } from '../backend.ts'
import { failed, held, retrying } from '../parts/pods/causes.ts'
import { creationCause, hasControlPlane, isInitialized, isSlow, LEFT_ALONE } from './causes.ts'
import { type CapiMember, findManagerOutage, hasRun, isOwn, refOfMember } from './member.ts'
import { hasOwnNamespace, kubeconfigNameOf, namespaceOf } from './render.ts'

const REQUEST_TIMEOUT_MS = 5000
/**
 * The polling interval for members with their own namespace. They are not watched, because one watch across namespaces
 * would need the right to read every Secret of the host.
 */
const POLL_MS = 15_000

/**
 * Returns a DataLost failure if the member's Cluster was deleted or has lost the member's label. A member that has run
 * is never created again, because its lease would then point to an empty cluster.
 */
export function findLoss(member: CapiMember, cluster: CapiCluster | undefined): MemberProblem | undefined {
  const isDeleted = cluster !== undefined && isOwn(member, cluster) && cluster.metadata.deletionTimestamp !== undefined
  // Ownership is checked by label rather than by the Cluster's UID, so that a Cluster that was restored from a backup is still the member.
  const isGone = hasRun(member.target) && (cluster === undefined || !isOwn(member, cluster))
  if (!isDeleted && !isGone) return undefined
  const what =
    cluster === undefined || isDeleted
      ? 'was deleted from the host'
      : `no longer has this member's label ${Label.instanceUid}. ${LEFT_ALONE}`
  return failed(Reason.DataLost, `Cluster ${refOfMember(member).name} ${what}`)
}

export async function observe(member: CapiMember, cluster: CapiCluster): Promise<MemberState> {
  const { target, now } = member
  const isStarting = target.creationManifest === undefined && hasControlPlane(cluster) && !isInitialized(cluster)
  const kubeconfig = isStarting ? undefined : await readKubeconfig(member)
  if (kubeconfig === undefined) {
    const outage = isSlow(cluster.metadata.creationTimestamp, now) ? await findManagerOutage(member) : undefined
    return outage ?? creationCause(cluster, now)
  }
  return typeof kubeconfig === 'string' ? await reach(target, cluster, kubeconfig) : kubeconfig
}

async function reach(target: MemberTarget, cluster: CapiCluster, kubeconfig: string): Promise<MemberState> {
  const client = createGuestClient(kubeconfig, REQUEST_TIMEOUT_MS)
  try {
    // The check requests /api because, unlike /readyz, it needs a valid credential, and every provider serves it.
    await client.raw('GET', '/api')
  } catch (error) {
    if (!isKubeError(error)) throw error
    const fix = error.details.status === undefined ? '. The operator needs a route to that address' : ''
    return retrying(Reason.MemberUnreachable, `cannot use the API server at ${client.server}: ${error.message}${fix}`)
  } finally {
    client.close()
  }
  return {
    state: 'Running',
    message: `the API server answers at ${client.server}`,
    creationManifest: target.creationManifest ?? [entryOf(cluster)],
    kubeconfigChanged: target.provisioned !== undefined && target.provisioned.kubeconfig !== kubeconfig,
    ...(hasOwnNamespace(target) && { validForMs: POLL_MS }),
  }
}

/**
 * Returns the member's kubeconfig, a problem if it is unusable, or undefined if there is none yet. The Secret is read
 * on every call, because providers renew the credential in it.
 */
export async function readKubeconfig({ client, target }: CapiMember): Promise<string | MemberProblem | undefined> {
  const name = kubeconfigNameOf(target.name)
  const text = secretText(await getIfPresent(client, SECRETS, { namespace: namespaceOf(target), name }), 'value')
  if (text === undefined) return undefined
  const why = refuseKubeconfig(text) ?? lacksAuthority(text)
  return why === undefined ? text : held(Reason.KubeconfigUnusable, `cannot use Secret ${name}: ${why}`)
}

/**
 * Returns a message if the kubeconfig has no CA certificate. Kobe's connect proxy needs that certificate, because it
 * trusts no other CA.
 */
const lacksAuthority = (text: string): string | undefined =>
  kubeconfigConnection({ text }, systemClock).trust.ca === undefined
    ? 'clusters[].cluster.certificate-authority-data is missing'
    : undefined
