/** One k3s member, as every step of the backend sees it. */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import type { Clock } from '../../kube/clock.ts'
import type { MemberProblem, MemberTarget } from '../backend.ts'
import { type HostNamespace, instanceUidOf } from '../host/host-namespace.ts'

export interface K3sMember {
  readonly target: MemberTarget
  readonly host: HostNamespace
  readonly clock: Clock
  /** The operator runs in a pod of the host, so it can reach ClusterIPs. */
  readonly inCluster: boolean
}

/** Ends the reconcile of a member early; `ensure` returns the problem. */
export class MemberProblemError extends Error {
  override readonly name = 'MemberProblemError'
  readonly problem: MemberProblem
  constructor(problem: MemberProblem) {
    super(problem.message)
    this.problem = problem
  }
}

/** The object `<member>-<suffix>`, unless it is missing or belongs to another member of the same name. */
export async function findOwn<T extends KubeObject>(
  { host, target }: K3sMember,
  type: ResourceType<T>,
  suffix: string,
): Promise<T | undefined> {
  const object = await host.find(type, `${target.name}-${suffix}`)
  return object !== undefined && instanceUidOf(object) === target.uid ? object : undefined
}

/** Kind of the manifest entry for the guest itself: its URL as the name, and the UID of its `kube-system`. */
export const GUEST_KIND = 'Cluster'

export const recorded = ({ target }: K3sMember, kind: string): ManifestEntry[] =>
  target.creationManifest?.filter((entry) => entry.kind === kind) ?? []
