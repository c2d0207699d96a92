/** Defines the context that every step of a backend gets for a member that runs in pods of the host. */

import type { Secret } from '../../../api/builtin/core.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import type { ManifestEntry } from '../../../api/v1alpha1/cluster-instance.ts'
import type { IsolationStatus } from '../../../api/v1alpha1/pool-status.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { secretText } from '../../../kube/secret-data.ts'
import type { Backend, MemberProblem, MemberTarget } from '../../backend.ts'
import { type HostNamespace, instanceUidOf } from './host-namespace.ts'

/**
 * The parts that differ between the backends whose members run in pods. Every such member has a StatefulSet
 * `<member>-server` and a Secret `<member>-authorities`.
 */
export interface HostDriver
  extends Required<
    Pick<Backend, 'type' | 'fingerprint' | 'defaultGates' | 'capabilities' | 'unsupported' | 'ignoredSettings'>
  > {
  /** The kinds of a member's objects in the namespace of its pods. */
  readonly kinds: readonly ResourceType[]
  /** The suffix of the API server's Service, which is named `<member>-<suffix>`. */
  readonly apiService: string
  /** Advice on how the operator gets its rights on the host. It completes the message "Check the quotas of namespace x, and ...". */
  readonly rightsHint: string
  namespaceOf(target: MemberTarget): string
  /** Reports whether the cluster's data is lost with its server pod. */
  isEphemeral(target: MemberTarget): boolean
  /**
   * Creates the member's missing objects.
   * @throws MemberProblemError if a problem prevents that, such as a name that is taken.
   */
  provision(member: HostMember): Promise<void>
  checkIsolation?(member: HostMember): Promise<IsolationStatus>
  /** Checks the member's parts that lie outside the namespace of its pods. */
  checkOutside?(member: HostMember): Promise<MemberProblem | undefined>
  /**
   * Returns the problem that the guest cluster reports about itself on its `kube-system` namespace. No watch on the
   * host reveals such a problem.
   */
  reportedProblem?(system: KubeObject): MemberProblem | undefined
  /** Finds the member's parts that lie outside the namespace of its pods, without using a cache. */
  findOutside(member: HostMember): Promise<ManifestEntry[]>
  /**
   * Removes the member's parts outside the namespace of its pods, and describes what remains. It is called once the
   * pods are gone. `objects` are the member's objects that are still in that namespace.
   */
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
  /** Whether the operator runs in a pod of the host, and can therefore reach ClusterIPs. */
  readonly inCluster: boolean
}

/** An error that ends the provisioning of a member early. `ensure` catches it and returns its `problem`. */
export class MemberProblemError extends Error {
  override readonly name = 'MemberProblemError'
  readonly problem: MemberProblem
  constructor(problem: MemberProblem) {
    super(problem.message)
    this.problem = problem
  }
}

/** Returns the object `<member>-<suffix>`, or undefined if it is missing or belongs to another member with the same name. */
export async function findOwn<T extends KubeObject>(
  { host, target }: HostMember,
  type: ResourceType<T>,
  suffix: string,
): Promise<T | undefined> {
  const object = await host.find(type, `${target.name}-${suffix}`)
  return object !== undefined && instanceUidOf(object) === target.uid ? object : undefined
}

/**
 * The kind of the creation manifest's entry for the guest cluster itself. That entry's name is the API server's URL,
 * and its UID is that of the guest's `kube-system`.
 */
export const GUEST_KIND = 'Cluster'

export const recorded = ({ target }: HostMember, kind: string): ManifestEntry[] =>
  target.creationManifest?.filter((entry) => entry.kind === kind) ?? []

export function secretValue(secret: Secret, key: string): string {
  const value = secretText(secret, key)
  if (value === undefined) throw new Error(`Secret ${secret.metadata.name} has no key ${key}`)
  return value
}
