/** Which hooks an operation runs, and how their Jobs are found. */
import type { OwedHooks } from '../../../api/v1alpha1/availability-status.ts'
import type { ManagedClusterSpec, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Hook } from '../../../api/v1alpha1/node-jobs.ts'
import { DEFAULT_REBOOT_SETTINGS } from '../../../api/v1alpha1/provider-settings.ts'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type JobSettings, upgradeSettings } from '../../node-jobs/render-job.ts'
import type { NodesObserved } from '../model.ts'
import { isAcceptedByAnnotation } from './overrides.ts'
import { isReplace } from './strategy.ts'
import { withLeadingV } from './version.ts'

export const HOOK_COMPONENT = 'node-hook'
export const OPERATION_LABEL = `${GROUP}/operation-uid`
/** The number of batches that were over when the Job was made. Only those of the last two are read. */
export const BATCHES_LABEL = `${GROUP}/batches`

/** Set on a Job that changes nothing. */
export const READ_ONLY_ANNOTATION = `${GROUP}/read-only`

interface Run {
  readonly observed: Pick<NodesObserved, 'cluster' | 'operation' | 'capabilities'>
  readonly lock: OperationLock
}

function kindOf({ observed, lock: { type, scale } }: Run): NonNullable<Hook['operations']>[number] | undefined {
  if (type === 'Rollout') return isReplace(observed) ? 'Replace' : 'Restart'
  if (type === 'Upgrade') return type
  return scale !== undefined && scale.to < scale.from ? 'ScaleDown' : undefined
}

export function hooksOf(run: Run): Hook[] {
  const { hooks = [] } = run.observed.cluster.spec
  const kind = kindOf(run)
  return kind === undefined ? [] : hooks.filter(({ operations }) => operations?.includes(kind) ?? true)
}

export const afterNodeHooks = ({ observed }: Run, names: readonly string[]): Hook[] =>
  observed.cluster.spec.hooks?.filter(({ name, when }) => when === 'AfterNode' && names.includes(name)) ?? []

/** The failed hooks that still exist and that nobody has accepted. The override does not cover the operation's own. */
export function owedHooks(run: Run): OwedHooks[] {
  const { cluster, operation } = run.observed
  const isAccepted = (owed: OwedHooks): boolean =>
    isAcceptedByAnnotation(cluster, owed) ||
    (operation.spec.overrides?.acceptDamage === true && owed.operation !== run.lock.uid)
  return (
    cluster.status?.owedHooks?.filter((owed) => !isAccepted(owed) && afterNodeHooks(run, owed.hooks).length > 0) ?? []
  )
}

/** Those that the operation has to run. One that drains no node is exempt. */
export const hooksToRetry = (run: Run): OwedHooks[] => (kindOf(run) === undefined ? [] : owedHooks(run))

export function isForGroup({ nodeGroups }: ManagedClusterSpec, { groups }: Hook, group: string): boolean {
  const type = nodeGroups.find(({ name }) => name === group)?.type ?? ''
  return groups === undefined || groups.includes(group) || groups.includes(type)
}

export function targetVersion({ observed }: Run): string | undefined {
  const { version } = observed.operation.spec
  return version && withLeadingV(version)
}

/** The Job with which the provider will upgrade each node, if it has one. */
export function upgradeJobOf(run: Run): JobSettings[] {
  const { reboot } = run.observed.cluster.spec.provider
  if (run.lock.type !== 'Upgrade' || reboot?.upgrade === undefined) return []
  return [upgradeSettings(reboot, reboot.upgrade, targetVersion(run) ?? '')]
}

/** The Job that looks for locks before a node restarts itself, if the operation has one. */
export function lockCheckOf(run: Run): JobSettings[] {
  const { cluster, operation } = run.observed
  const { type, reboot = DEFAULT_REBOOT_SETTINGS } = cluster.spec.provider
  if (type !== 'reboot' || kindOf(run) !== 'Restart' || operation.spec.overrides?.ignoreLocks) return []
  const { image, imagePullSecret, namespace, timeout } = reboot
  return [omitUndefined<JobSettings>({ image, imagePullSecret, namespace, timeout })]
}

/** Where the operation runs hooks, checks or pulls. Empty if it has none. */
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
