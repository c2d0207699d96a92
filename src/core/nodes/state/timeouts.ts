/**
 * Returns the node and drain timeouts that apply, as durations. A CloudStack cluster may override them under
 * CloudStack's own setting names.
 */
import { DRAIN_TIMEOUT_SETTING, NODE_TIMEOUT_SETTING } from '../../../api/v1alpha1/cloudstack-settings.ts'
import type { ManagedClusterSpec } from '../../../api/v1alpha1/managed-cluster.ts'

const asDuration = (seconds: number | undefined): string | undefined => (seconds ? `${seconds}s` : undefined)

export const nodeTimeoutOf = ({ provider, nodeTimeout }: ManagedClusterSpec): string =>
  asDuration(provider.cloudstack?.configuration?.[NODE_TIMEOUT_SETTING]) ?? nodeTimeout

export const drainTimeoutOf = ({ provider, drain }: ManagedClusterSpec): string =>
  asDuration(provider.cloudstack?.configuration?.[DRAIN_TIMEOUT_SETTING]) ?? drain.timeout
