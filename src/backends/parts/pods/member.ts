/** One member that runs in pods of the host, as every step of its backend sees it. */
import type { Secret } from '../../../api/builtin/core.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import type { ManifestEntry } from '../../../api/v1alpha1/cluster-instance.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { secretText } from '../../../kube/secret-data.ts'
import type { Backend, MemberProblem, MemberTarget } from '../../backend.ts'
import { type HostNamespace, instanceUidOf } from './host-namespace.ts'

/** What differs between the backends whose members are pods. Each has a StatefulSet `<member>-server` and a Secret `<member>-authorities`. */
export interface HostDriver
  extends Required<
    Pick<Backend, 'type' | 'fingerprint' | 'defaultGates' | 'capabilities' | 'unsupported' | 'ignoredSettings'>
  > {
  /** The kinds of a member's objects in the namespace of its pods. */
  readonly kinds: readonly ResourceType[]
  /** What follows the member's name in that of its API server's Service. */
  readonly apiService: string
  /** Says how the operator gets its rights on the host, after "Check the quotas of namespace x, and". */
  readonly rightsHint: string
  namespaceOf(target: MemberTarget): string
  /** The cluster's data lives only as long as its server pod. */
  isEphemeral(target: MemberTarget): boolean
  /** Creates what is missing. @throws MemberProblemError */
  provision(member: HostMember): Promise<void>
  /** Checks the parts that lie outside the namespace of the member's pods. */
  checkOutside?(member: HostMember): Promise<MemberProblem | undefined>
  /** What the member reports about itself on its `kube-system`. No event of the host tells of it. */
  reportedProblem?(system: KubeObject): MemberProblem | undefined
  /** Finds those parts, without a cache. */
  findOutside(member: HostMember): Promise<ManifestEntry[]>
  /** Removes them once the pods are gone, and describes what remains. `objects` are those in the namespace. */
  removeOutside(member: HostMember, objects: readonly KubeObject[]): Promise<string[]>
}

export interface HostMember {
  readonly driver: HostDriver
  readonly target: MemberTarget
  readonly host: HostNamespace
  readonly clock: Clock
  readonly log: Log
  /** The name servers of the host's pods, if the operator runs in one. */
  readonly resolvers: readonly string[]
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
  { host, target }: HostMember,
  type: ResourceType<T>,
  suffix: string,
): Promise<T | undefined> {
  const object = await host.find(type, `${target.name}-${suffix}`)
  return object !== undefined && instanceUidOf(object) === target.uid ? object : undefined
}

/** Kind of the manifest entry for the guest itself: its URL as the name, and the UID of its `kube-system`. */
export const GUEST_KIND = 'Cluster'

export const recorded = ({ target }: HostMember, kind: string): ManifestEntry[] =>
  target.creationManifest?.filter((entry) => entry.kind === kind) ?? []

export function secretValue(secret: Secret, key: string): string {
  const value = secretText(secret, key)
  if (value === undefined) throw new Error(`Secret ${secret.metadata.name} has no key ${key}`)
  return value
}
