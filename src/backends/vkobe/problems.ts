/** Detects the problems of a vkobe member that the status of its pod does not show. */
import { NODES } from '../../api/builtin/node.ts'
import { PODS } from '../../api/builtin/pod.ts'
import type { KubeObject } from '../../api/resource.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { HOST_PROBLEM } from '../../core/sync/names.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { MemberProblem } from '../backend.ts'
import { failed, retrying } from '../parts/pods/causes.ts'
import type { HostMember } from '../parts/pods/member.ts'

/**
 * The maximum length of a problem that a member reports in an annotation. It is limited because the guest's
 * administrator can write that annotation too.
 */
const MAX_REPORT_LENGTH = 300

export function reportedProblem({ metadata }: KubeObject): MemberProblem | undefined {
  const why = metadata.annotations?.[HOST_PROBLEM]?.slice(0, MAX_REPORT_LENGTH)
  return why === undefined ? undefined : retrying(Reason.HostRefused, `the member reports that ${why}`)
}

/**
 * Returns a failure if the host node of a starting member has stopped answering. The Node is checked because a pod that
 * was never Ready keeps its status when its node fails. Such a member has no data yet, so it is safe to replace.
 */
export async function lostWhileStarting({ host, target }: HostMember): Promise<MemberProblem | undefined> {
  const name = host.cached(PODS, target.uid)[0]?.spec.nodeName
  if (name === undefined || target.creationManifest !== undefined) return undefined
  const node = await getIfPresent(host.client, NODES, { name })
  if (findCondition(node?.status?.conditions, 'Ready')?.status !== 'Unknown') return undefined
  return failed(Reason.MemberUnreachable, `host node ${name} stopped answering while the member was starting`)
}
