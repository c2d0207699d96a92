/**
 * Parses and compares Kubernetes versions. A leading `v`, build metadata and vendor suffixes such as `-eks-1a2b` are
 * ignored, and the rest is compared exactly. The exception is a target that names a revision of k3s or RKE2, because
 * those ship fixes as revisions.
 */
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterNode } from '../model.ts'

export interface Version {
  readonly major: number
  readonly minor: number
  readonly patch: number
  readonly prerelease: string | undefined
}

const VERSION = /^v?(0|[1-9]\d{0,5})\.(0|[1-9]\d{0,5})\.(0|[1-9]\d{0,5})(?:-([0-9A-Za-z.-]+))?(?:\+[0-9A-Za-z.-]+)?$/

const PRERELEASE = /^(alpha|beta|rc)\.?\d+/

export function parseVersion(text: string | undefined): Version | undefined {
  const match = VERSION.exec(text ?? '')
  if (match === null) return undefined
  return {
    major: Number(match[1]),
    minor: Number(match[2]),
    patch: Number(match[3]),
    prerelease: match[4]?.match(PRERELEASE)?.[0],
  }
}

/** Returns the version with a leading `v`, which is the form that kubelets report and providers receive. */
export const withLeadingV = (version: string): string => (version.startsWith('v') ? version : `v${version}`)

/** Returns a negative number if `left` is older than `right`. Text that is not a version counts as older than every version. */
export function compareVersions(left: string | undefined, right: string | undefined): number {
  if (left === right) return 0
  const a = parseVersion(left)
  const b = parseVersion(right)
  if (a === undefined || b === undefined) return Number(a !== undefined) - Number(b !== undefined)
  return a.major - b.major || a.minor - b.minor || a.patch - b.patch || comparePrereleases(a.prerelease, b.prerelease)
}

function comparePrereleases(left: string | undefined, right: string | undefined): number {
  if (left === undefined || right === undefined) return Number(left === undefined) - Number(right === undefined)
  return left.localeCompare(right, 'en', { numeric: true })
}

const REVISION = /\+(k3s|rke2r)(\d+)$/

type Comparison = Pick<ClusterNode, 'ignoresRevision'>

/**
 * Returns a negative number if `version` is older than the target. The k3s or RKE2 revision is compared only if both
 * have one, which a provider's record may not.
 */
export function compareToTarget(version: string | undefined, target: string | undefined, how: Comparison = {}): number {
  const order = compareVersions(version, target)
  const has = version?.match(REVISION)
  const wanted = target?.match(REVISION)
  if (order !== 0 || !has || !wanted || how.ignoresRevision) return order
  return has[1] === wanted[1] ? Number(has[2]) - Number(wanted[2]) : -1
}

export const sameVersion = (version: string | undefined, target: string | undefined, how?: Comparison): boolean =>
  parseVersion(version) !== undefined && compareToTarget(version, target, how) === 0

/**
 * Returns how the cluster's versions are compared. For CloudStack the k3s or RKE2 revision is ignored, as CloudStack's
 * own upgrades ignore every suffix.
 */
export const comparisonOf = ({ spec }: ManagedCluster): Comparison =>
  spec.provider.type === 'cloudstack' ? { ignoresRevision: true } : {}

/** Returns the kubelet's version, and the version that the provider records for the machine, if it does. */
function reportedVersions({ node, machine }: ClusterNode): (string | undefined)[] {
  const recorded = machine?.kubernetesVersion
  return recorded === undefined ? [node?.kubeletVersion] : [node?.kubeletVersion, recorded]
}

/**
 * Returns true if the kubelet or the provider reports a version older than the target. It is false for a machine
 * without a Node, such as one of an external etcd.
 */
export const isBehind = (member: ClusterNode, target: string): boolean =>
  member.node !== undefined && reportedVersions(member).some((version) => compareToTarget(version, target, member) < 0)

export const isAtVersion = (member: ClusterNode, target: string): boolean =>
  reportedVersions(member).every((version) => sameVersion(version, target, member))

export const kubeletIsAt = (member: ClusterNode, target: string): boolean =>
  sameVersion(member.node?.kubeletVersion, target, member)

export const oldestKubelet = (members: readonly ClusterNode[]): string | undefined =>
  [...new Set(members.flatMap(({ node }) => node?.kubeletVersion || []))].sort(compareVersions)[0]
