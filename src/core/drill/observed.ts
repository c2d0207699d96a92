/** Defines what `kobe node drill` has observed, and finds the observed pods that belong to a Service. */

import type { Service } from '../../api/builtin/core.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import type { DrillRecord, Outage, PodTimes } from '../../api/node-api.ts'
import { isDeleting } from '../../api/resource.ts'
import { labelsMatch } from '../../base/label-selector.ts'
import type { DrillTarget } from './targets.ts'

export interface ObservedDrill {
  readonly targets: readonly DrillTarget[]
  readonly record: DrillRecord
  /** The Services before the first drain. `pods` and `budgets` are from the same moment. */
  readonly services: readonly Service[]
  readonly pods: readonly Pod[]
  readonly budgets: readonly DisruptionBudget[]
  readonly workers: readonly { readonly name: string; readonly restarted: boolean }[]
  /** Whether the requests have a Host header, which says that the URLs lead to an Ingress controller. */
  readonly hasHost: boolean
  readonly endpointDelayMs: number
  readonly maxFailed: number
}

export const selects = ({ metadata, spec }: Service, pod: Partial<Pick<PodTimes, 'namespace' | 'labels'>>): boolean =>
  spec?.selector !== undefined && pod.namespace === metadata.namespace && labelsMatch(spec.selector, pod.labels)

export const podsOf = (service: Service, { pods }: Pick<ObservedDrill, 'pods'>): Pod[] =>
  pods.filter((pod) => selects(service, pod.metadata) && !isDeleting(pod) && pod.status?.phase === 'Running')

/** The tolerance for the recorded time of an eviction. A kubelet may stop a pod a moment before the drill's watch reports the eviction. */
const WATCH_LAG_MS = 1_000

/**
 * Returns true if the outage was noticed before `atMs`. The time of the failure is preferred to the time of sending,
 * because an eviction can cut off a request that was sent earlier.
 */
export const failedBefore = ({ seenAtMs }: Outage, atMs: number): boolean => seenAtMs < atMs - WATCH_LAG_MS
