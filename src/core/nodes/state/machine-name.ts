import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'

/** The maximum length of a machine name's prefix. It leaves room for a dash and a 16-character suffix in a host name of 63 characters. */
const MAX_PREFIX = 46

export function newMachineName({ metadata }: ManagedCluster, group: string, suffix: string): string {
  const prefix = `${metadata.name}-${group}`.replaceAll('.', '-').slice(0, MAX_PREFIX)
  return `${prefix}-${suffix}`
}
