/** Decides which workloads of a member's addons an upgrade waits for. The pool, instance and lease planners all use these functions. */
import type { UnstartedWorkload, Workloads } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'

export const holdsForAddons = ({ addons }: PoolSpec): boolean => addons.some(({ holdUpgrade }) => holdUpgrade !== false)

export const hasFallback = ({ upgradePolicy }: PoolSpec): boolean => upgradePolicy?.fallback !== 'None'

/**
 * Reports whether the pool's spec names the fallback. A pool that has it only by default keeps the pace of its upgrade
 * policy, falls back later (see `fallback-due.ts`), and offers the members of a first template at once.
 */
export const asksForFallback = ({ upgradePolicy }: PoolSpec): boolean => upgradePolicy?.fallback === 'LastWorking'

/**
 * Reports whether, according to its status, the pool is still waiting for the addons of its current template to start
 * for the first time.
 */
export const awaitsAddons = ({ spec, status }: ClusterPool): boolean =>
  holdsForAddons(spec) && (status?.workingSpecHash === undefined || status.workingSpecHash !== status.currentSpecHash)

/**
 * Returns the unstarted addon workloads that an upgrade waits for. It leaves out addons with `holdUpgrade: false` and
 * the workloads in `excused`.
 */
export function awaitedWorkloads(
  { addons }: PoolSpec,
  workloads: Workloads | undefined,
  excused: readonly string[] = [],
): UnstartedWorkload[] {
  const holds = (name: string | undefined) => addons.some((addon) => addon.name === name && addon.holdUpgrade !== false)
  return (workloads?.notStarted ?? []).filter(({ addon, workload }) => holds(addon) && !excused.includes(workload))
}

/**
 * Reports whether all workloads that an upgrade waits for have started. It returns false if the workloads have not been
 * checked or could not be read.
 */
export const haveStarted = (spec: PoolSpec, workloads: Workloads | undefined, excused?: readonly string[]): boolean =>
  workloads !== undefined && workloads.error === undefined && awaitedWorkloads(spec, workloads, excused).length === 0

/** Describes a workload that has not started, such as `Deployment shop/web has not started: pod web-1: ImagePullBackOff: ...`. */
export const describeWorkload = ({ workload, pod, message }: UnstartedWorkload): string =>
  [`${workload} has not started`, pod && `pod ${pod}`, message ?? (pod && 'not ready')].filter(Boolean).join(': ')

export const describeAddon = (workload: UnstartedWorkload): string =>
  `addon ${workload.addon}: ${describeWorkload(workload)}`
