import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'

/** Leaves room for a suffix of 16 characters in a host name of 63. */
const MAX_PREFIX = 46

export function newMachineName({ metadata }: ManagedCluster, group: string, suffix: string): string {
  const prefix = `${metadata.name}-${group}`.replaceAll('.', '-').slice(0, MAX_PREFIX)
  return `${prefix}-${suffix}`
}
