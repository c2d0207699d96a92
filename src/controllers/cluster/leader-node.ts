/** The leader's node is rolled last, so a preview must use the leader's node on every replica. */
import { LEASES } from '../../api/builtin/coordination.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { parseReplicaIdentity } from '../../kube/election/replica-pod.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { ControllerDeps } from '../deps.ts'

/** Returns the dependencies as the leader has them. Without a leader, this replica's are used, as it is as likely as any to lead next. */
export async function asLeader(deps: ControllerDeps, namespace: string): Promise<ControllerDeps> {
  if (deps.ownNode === undefined) return deps
  const lease = await getIfPresent(deps.client, LEASES, { namespace, name: OPERATOR_NAME })
  const leader = parseReplicaIdentity(lease?.spec?.holderIdentity ?? '')
  if (leader === undefined) return deps
  const { items } = await deps.client.list(PODS, { namespace, fieldSelector: `metadata.name=${leader.pod}` })
  return omitUndefined<ControllerDeps>({ ...deps, ownNode: items[0]?.spec?.nodeName ?? deps.ownNode })
}
