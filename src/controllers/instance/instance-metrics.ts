/** Counts the phase transitions of instances. It is called after the status write, so a transition whose write failed is not counted. */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance, InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { recycleReasonOf } from '../../core/instance/recycle-reason.ts'
import type { ControllerDeps } from '../deps.ts'
import type { OperatorMetrics } from '../metrics.ts'

export interface InstanceMetrics {
  observe(before: ClusterInstance, after: InstanceStatus): void
}

export function createInstanceMetrics({ metrics, clock }: ControllerDeps): InstanceMetrics {
  return {
    observe(before, after) {
      const was = before.status?.phase ?? 'Creating'
      if (was === after.phase) return
      if (was === 'Creating') leftCreating(metrics, before, after, clock.now())
      if (after.phase === 'Recycling') recycled(metrics, before, after)
    },
  }
}

const OUTCOMES: Partial<Record<InstanceStatus['phase'], 'ready' | 'failed'>> = { Ready: 'ready', Failed: 'failed' }

const profileOf = ({ spec }: ClusterInstance): string => spec.poolRef?.name ?? 'standalone'

function leftCreating(metrics: OperatorMetrics, before: ClusterInstance, after: InstanceStatus, now: number): void {
  const profile = profileOf(before)
  if (after.phase === 'Snapshot') metrics.goldenBackups.inc({ profile, result: 'ok' })
  const outcome = OUTCOMES[after.phase]
  if (outcome === undefined || after.golden !== undefined) return
  created(metrics, before, outcome, now)
  if (outcome === 'ready') metrics.provisionMethods.inc({ profile, method: after.restore ? 'restore' : 'fresh' })
}

function created(metrics: OperatorMetrics, instance: ClusterInstance, outcome: 'ready' | 'failed', now: number): void {
  const backend = instance.status?.createdWith?.backendType ?? instance.spec.backend?.type ?? 'unknown'
  const labels = { profile: profileOf(instance), backend, outcome }
  metrics.instanceCreates.inc(labels)
  const createdAt = parseTimestamp(instance.metadata.creationTimestamp)
  if (createdAt !== undefined) metrics.instanceCreateDuration.observe(labels, (now - createdAt) / 1000)
}

function recycled(metrics: OperatorMetrics, instance: ClusterInstance, after: InstanceStatus): void {
  const reason = recycleReasonOf(findCondition(after.conditions, ConditionType.Ready)?.reason ?? '')
  if (reason !== undefined) metrics.instanceRecycles.inc({ profile: profileOf(instance), reason })
}
