/**
 * Builds the status for each state transition of a ClusterInstance. Each function returns the whole new status, so that
 * a transition takes a single write.
 */

import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance, CreatedWith, InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import type { SpecHashSources } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type Finding, withFindings } from '../findings.ts'
import { sameStatus } from '../status-equality.ts'

/** The status of a new instance before the first write. */
export const NEW_STATUS: InstanceStatus = {
  phase: InstancePhase.Creating,
  provisioned: false,
  bootstrapped: false,
  healthFailures: 0,
  teardownIdentities: [],
}

export const statusOf = (instance: ClusterInstance): InstanceStatus => ({ ...NEW_STATUS, ...instance.status })

/** The cause of the instance's state. It provides the reason and message of its conditions, and `status.message`. */
export interface Cause {
  readonly reason: Reason
  readonly message: string
  /** The reason for the `Notice` condition, which the pool shows in its own status. It is unset during normal progress. */
  readonly notice?: Reason | undefined
}

/** Whether a planned status has to be written. A missing status equals that of a new instance. */
export const instanceStatusChanged = (instance: ClusterInstance, planned: InstanceStatus): boolean =>
  !sameStatus(statusOf(instance), planned)

/** Returns the status with `observedGeneration`, `message` and the conditions updated to match its other fields and the cause. */
export function settle(instance: ClusterInstance, status: InstanceStatus, cause: Cause, now: number): InstanceStatus {
  const { generation } = instance.metadata
  const message = cause.message.slice(0, 4096)
  // A Failed or Quarantined member never becomes Ready, so the Stalled condition tells waiting tools to stop.
  const stalled = status.phase === InstancePhase.Failed || status.phase === InstancePhase.Quarantined
  const conditions = withFindings(
    status.conditions,
    [
      ...conditionsOf(status, message).map(({ type, holds, reason, text }): [string, Finding] => [
        type,
        holds ? { status: 'True', reason, message: text } : { status: 'False', reason: cause.reason, message },
      ]),
      [ConditionType.Notice, cause.notice && { status: 'True', reason: cause.notice, message }],
      [ConditionType.Stalled, stalled ? { status: 'True', reason: cause.reason, message } : undefined],
    ],
    { generation, now },
  )
  return { ...status, ...(generation !== undefined && { observedGeneration: generation }), message, conditions }
}

/**
 * The phases in which the Ready condition is True, with the condition's reason. Snapshot is included, so that tools
 * that wait for all of a pool's objects to be Ready do not wait forever.
 */
const READY_REASONS: Partial<Record<InstancePhase, Reason>> = {
  Ready: Reason.Ready,
  Leased: Reason.Leased,
  Snapshot: Reason.SnapshotSaved,
}

const conditionsOf = (status: InstanceStatus, message: string) => {
  const readyReason = READY_REASONS[status.phase]
  return [
    { type: ConditionType.Provisioned, holds: status.provisioned, reason: Reason.Provisioned, text: '' },
    {
      type: ConditionType.Ready,
      holds: readyReason !== undefined,
      reason: readyReason ?? Reason.Ready,
      text: message,
    },
    { type: ConditionType.Bootstrapped, holds: status.bootstrapped, reason: Reason.Bootstrapped, text: '' },
  ]
}

/** Returns the first status of a new member, which records its spec hash and the settings that it was created with. */
export function createdStatus(instance: ClusterInstance, stamp: InstanceStamp, now: number): InstanceStatus {
  const { specHash, specHashVersion, specHashSources, gates, createdWith, origin } = stamp
  const before = statusOf(instance)
  const status: InstanceStatus = omitUndefined({
    ...before,
    ...origin,
    specHash,
    specHashVersion,
    specHashSources: specHashSources ?? before.specHashSources,
    gates: before.gates ?? gates,
    createdWith: { ...createdWith, ...before.createdWith },
    stateSince: before.stateSince ?? formatTimestamp(now),
  })
  // The conditions are set only for a member that is still Creating. A member in another phase keeps its conditions and message.
  if (before.phase !== InstancePhase.Creating) return status
  return settle(
    instance,
    status,
    { reason: Reason.Provisioning, message: before.message ?? 'waiting for the backend' },
    now,
  )
}

/**
 * The status fields that say whether a new member is to be saved as a snapshot (`golden`) or restored from one
 * (`restore`). Other members have neither field.
 */
export type Origin = Pick<InstanceStatus, 'golden' | 'restore'>

export interface InstanceStamp {
  readonly origin?: Origin
  readonly specHash: string
  readonly specHashVersion: number
  readonly specHashSources?: SpecHashSources
  readonly gates?: string
  readonly createdWith: CreatedWith
}

/** Returns the status of a member that is to be destroyed. The cause is recorded in its Ready condition. */
export function recyclingStatus(instance: ClusterInstance, cause: Cause, now: number): InstanceStatus {
  const { idleSince: _idle, activeBootstrap: _bootstrap, ...before } = statusOf(instance)
  const status = { ...before, phase: InstancePhase.Recycling, stateSince: formatTimestamp(now) }
  return settle(instance, status, cause, now)
}

/**
 * Returns the status of a member that is reserved for a lease. The binder writes this status with compare-and-swap, so
 * that only one lease gets the member.
 */
export function leasedStatus(
  instance: ClusterInstance,
  binding: NonNullable<InstanceStatus['binding']>,
  now: number,
): InstanceStatus {
  const { idleSince: _idle, ...before } = statusOf(instance)
  const status = {
    ...before,
    phase: InstancePhase.Leased,
    leaseRef: { name: binding.lease.name, uid: binding.lease.uid },
    binding,
    stateSince: (before.phase === InstancePhase.Leased && before.stateSince) || formatTimestamp(now),
  }
  return settle(instance, status, { reason: Reason.Leased, message: `leased by ${binding.lease.name}` }, now)
}

export function failedStatus(instance: ClusterInstance, cause: Cause, now: number): InstanceStatus {
  const status = { ...statusOf(instance), phase: InstancePhase.Failed, stateSince: formatTimestamp(now) }
  return settle(instance, status, cause, now)
}

/** Sets or clears only the `Notice` condition. */
export function withNotice(instance: ClusterInstance, cause: Cause | undefined, now: number): InstanceStatus {
  const status = statusOf(instance)
  if (cause === undefined && findCondition(status.conditions, ConditionType.Notice) === undefined) return status
  const finding: Finding | undefined = cause && {
    status: 'True',
    reason: cause.reason,
    message: cause.message.slice(0, 4096),
  }
  const { generation } = instance.metadata
  return {
    ...status,
    conditions: withFindings(status.conditions, [[ConditionType.Notice, finding]], { generation, now }),
  }
}
