/**
 * Returns the node and drain timeouts that apply, as durations. A CloudStack cluster may override them under
 * CloudStack's own setting names.
 */

import { DRAIN_TIMEOUT_SETTING, NODE_TIMEOUT_SETTING } from '../../../api/v1alpha1/cloudstack-settings.ts'
import type { ManagedClusterSpec } from '../../../api/v1alpha1/managed-cluster.ts'
import { runsCommands } from './command.ts'

const asDuration = (seconds: number | undefined): string | undefined => (seconds ? `${seconds}s` : undefined)

export const nodeTimeoutOf = ({ provider, nodeTimeout }: ManagedClusterSpec): string =>
  asDuration(provider.cloudstack?.configuration?.[NODE_TIMEOUT_SETTING]) ?? nodeTimeout

export const drainTimeoutOf = ({ provider, drain }: ManagedClusterSpec): string =>
  asDuration(provider.cloudstack?.configuration?.[DRAIN_TIMEOUT_SETTING]) ?? drain.timeout

function settingOf(spec: ManagedClusterSpec, names: { option: string; cloudStack: Setting; field: string }): string {
  if (runsCommands({ spec })) return names.option
  return spec.provider.cloudstack?.configuration?.[names.cloudStack] ? names.cloudStack : names.field
}

type Setting = typeof NODE_TIMEOUT_SETTING | typeof DRAIN_TIMEOUT_SETTING

/** Returns the name under which the user sets the node timeout that applies. */
export const nodeTimeoutSetting = (spec: ManagedClusterSpec): string =>
  settingOf(spec, { option: '--node-timeout', cloudStack: NODE_TIMEOUT_SETTING, field: 'spec.nodeTimeout' })

export const drainTimeoutSetting = (spec: ManagedClusterSpec): string =>
  settingOf(spec, { option: '--drain-timeout', cloudStack: DRAIN_TIMEOUT_SETTING, field: 'spec.drain.timeout' })

/** Returns the node timeout with the name of its setting, for a message that says that it has run out. */
export const describeNodeTimeout = (spec: ManagedClusterSpec): string =>
  `${nodeTimeoutOf(spec)} (${nodeTimeoutSetting(spec)})`
