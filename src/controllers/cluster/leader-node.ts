/** Finds the node on which the leader runs. A rollout changes that node last, so every replica needs it to preview the same order. */
import { LEASES } from '../../api/builtin/coordination.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { parseReplicaIdentity } from '../../kube/election/replica-pod.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { ControllerDeps } from '../deps.ts'

/**
 * Returns `deps` with `ownNode` set to the leader's node. If there is no leader, this replica's own node stays, because
 * it is as likely as any to lead next.
 */
export async function asLeader(deps: ControllerDeps, namespace: string): Promise<ControllerDeps> {
  if (deps.ownNode === undefined) return deps
  const lease = await getIfPresent(deps.client, LEASES, { namespace, name: OPERATOR_NAME })
  const leader = parseReplicaIdentity(lease?.spec?.holderIdentity ?? '')
  if (leader === undefined) return deps
  const { items } = await deps.client.list(PODS, { namespace, fieldSelector: `metadata.name=${leader.pod}` })
  return omitUndefined<ControllerDeps>({ ...deps, ownNode: items[0]?.spec?.nodeName ?? deps.ownNode })
}
