/** Decides which hooks an operation runs, and defines the labels by which their Jobs are found. */

import type { OwedHooks } from '../../../api/v1alpha1/inherited-status.ts'
import type { ManagedClusterSpec, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Hook } from '../../../api/v1alpha1/node-jobs.ts'
import { DEFAULT_REBOOT_SETTINGS } from '../../../api/v1alpha1/provider-settings.ts'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type JobSettings, upgradeSettings } from '../../node-jobs/render-job.ts'
import type { NodesObserved } from '../model.ts'
import { isAcceptedByAnnotation } from './overrides.ts'
import { profileOf } from './profile.ts'
import { withLeadingV } from './version.ts'

export const HOOK_COMPONENT = 'node-hook'
export const OPERATION_LABEL = `${GROUP}/operation-uid`
/** The label with the number of batches that were complete when the Job was created. Kobe lists only the Jobs of the last two batches. */
export const BATCHES_LABEL = `${GROUP}/batches`

/** The annotation on a Job that only checks something and changes nothing on its node. */
export const READ_ONLY_ANNOTATION = `${GROUP}/read-only`

interface Run {
  readonly observed: Pick<NodesObserved, 'cluster' | 'operation' | 'capabilities'>
  readonly lock: OperationLock
}

function kindOf({ observed, lock: { scale } }: Run): NonNullable<Hook['operations']>[number] | undefined {
  const { rollsGroups, launchesMachines, changesVersion } = profileOf(observed)
  if (rollsGroups) return launchesMachines ? 'Replace' : 'Restart'
  if (changesVersion) return 'Upgrade'
  return scale !== undefined && scale.to < scale.from ? 'ScaleDown' : undefined
}

export function hooksOf(run: Run): Hook[] {
  const { hooks = [] } = run.observed.cluster.spec
  const kind = kindOf(run)
  return kind === undefined ? [] : hooks.filter(({ operations }) => operations?.includes(kind) ?? true)
}

export const afterNodeHooks = ({ observed }: Run, names: readonly string[]): Hook[] =>
  observed.cluster.spec.hooks?.filter(({ name, when }) => when === 'AfterNode' && names.includes(name)) ?? []

/**
 * Returns the AfterNode hooks that have failed, are still configured, and whose failure nobody has accepted.
 * `acceptDamage` covers only the failures of earlier operations.
 */
export function owedHooks(run: Run): OwedHooks[] {
  const { cluster, operation } = run.observed
  const isAccepted = (owed: OwedHooks): boolean =>
    isAcceptedByAnnotation(cluster, owed) ||
    (operation.spec.overrides?.acceptDamage === true && owed.operation !== run.lock.uid)
  return (
    cluster.status?.owedHooks?.filter((owed) => !isAccepted(owed) && afterNodeHooks(run, owed.hooks).length > 0) ?? []
  )
}

/** Returns the failed hooks that the operation has to run again. An operation that drains no node runs none. */
export const hooksToRetry = (run: Run): OwedHooks[] => (kindOf(run) === undefined ? [] : owedHooks(run))

export function isForGroup({ nodeGroups }: ManagedClusterSpec, { groups }: Hook, group: string): boolean {
  const type = nodeGroups.find(({ name }) => name === group)?.type ?? ''
  return groups === undefined || groups.includes(group) || groups.includes(type)
}

export function targetVersion({ observed }: Run): string | undefined {
  const { version } = observed.operation.spec
  return version && withLeadingV(version)
}

/** Returns the settings of the Job with which the provider will upgrade each node, or an empty list if there is none. */
export function upgradeJobOf(run: Run): JobSettings[] {
  const { reboot } = run.observed.cluster.spec.provider
  if (!profileOf(run.observed).changesVersion || reboot?.upgrade === undefined) return []
  return [upgradeSettings(reboot, reboot.upgrade, targetVersion(run) ?? '')]
}

/**
 * Returns the settings of the Job that checks a node for locks, such as a running installation, before it reboots. The
 * list is empty if the operation needs no such Job.
 */
export function lockCheckOf(run: Run): JobSettings[] {
  const { cluster, operation } = run.observed
  const { type, reboot = DEFAULT_REBOOT_SETTINGS } = cluster.spec.provider
  if (type !== 'reboot' || kindOf(run) !== 'Restart' || operation.spec.overrides?.ignoreLocks) return []
  const { image, imagePullSecret, namespace, timeout } = reboot
  return [omitUndefined<JobSettings>({ image, imagePullSecret, namespace, timeout })]
}

/** Returns the namespaces in which the operation runs Jobs for hooks, lock checks or image pulls. */
export const hookNamespaces = (run: Run): string[] => [
  ...new Set(
    [
      ...hooksOf(run),
      ...hooksToRetry(run).flatMap(({ hooks }) => afterNodeHooks(run, hooks)),
      ...upgradeJobOf(run),
      ...lockCheckOf(run),
    ].map(({ namespace }) => namespace),
  ),
]
