/**
 * Builds and reads `status.healthChecks`, from which every replica previews the same plan. The stored results are for
 * previews and people only: an operation decides from the results in the leader's memory.
 *
 * The status has no heartbeat, because it is written only when a result changes. Instead, a stored result is valid as
 * long as the leader that wrote it holds its Lease and the check is unchanged.
 */
import { hash } from 'node:crypto'
import { type CoordinationLease, LEASES } from '../../../api/builtin/coordination.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import type { HealthCheckStatus } from '../../../api/v1alpha1/health-check.ts'
import { OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster, NodeHealthCheck } from '../../../api/v1alpha1/managed-cluster.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { HealthFacts } from '../../../core/nodes/model.ts'
import { truncate } from '../../../core/nodes/state/step-view.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'

export type Verdict = Pick<HealthCheckStatus, 'result' | 'message'>

const specHashOf = (check: NodeHealthCheck): string => hash('sha256', canonicalJson(check)).slice(0, 16)

/** Returns a check's entry for `status.healthChecks`. Its `since` time changes only when the result does. */
export function nextReport(
  check: NodeHealthCheck,
  before: HealthCheckStatus | undefined,
  { result, message }: Verdict,
  now: number,
): HealthCheckStatus {
  return omitUndefined({
    name: check.name,
    result,
    message: message && truncate(message),
    since: before?.result === result ? before.since : formatTimestamp(now),
    specHash: before?.specHash ?? specHashOf(check),
  })
}

/**
 * Returns the entries of `status.healthChecks` that the current leader wrote for checks that have not been edited
 * since.
 * @throws KubeError if the leader election Lease cannot be read
 */
export async function readReported(
  client: KubeClient,
  { metadata, spec, status }: ManagedCluster,
  now: number,
): Promise<readonly HealthCheckStatus[]> {
  if (status?.healthChecks === undefined) return []
  const lease = await getIfPresent(client, LEASES, { namespace: metadata.namespace ?? '', name: OPERATOR_NAME })
  const leadsSince = leaderSince(lease, now)
  if (leadsSince === undefined) return []
  const hashes = new Set(spec.healthChecks.map(specHashOf))
  return status.healthChecks.filter(
    ({ since, specHash }) => hashes.has(specHash) && (parseTimestamp(since) ?? 0) >= leadsSince,
  )
}

/**
 * Returns the time at which the current leader acquired the Lease, or undefined if there is no leader. The time is
 * rounded down to a second, so that it can be compared with the `since` timestamps that the same leader wrote.
 */
function leaderSince(lease: CoordinationLease | undefined, now: number): number | undefined {
  const { holderIdentity, acquireTime, renewTime, leaseDurationSeconds = 0 } = lease?.spec ?? {}
  const acquiredAt = parseTimestamp(acquireTime ?? undefined)
  const endsAt = (parseTimestamp(renewTime ?? undefined) ?? 0) + leaseDurationSeconds * 1000
  return holderIdentity && acquiredAt !== undefined && now < endsAt ? acquiredAt - (acquiredAt % 1000) : undefined
}

/** Converts the leader's reported result of a check to the planner's form. A check without a reported result does not pass. */
export function reportedFacts(name: string, reported: readonly HealthCheckStatus[]): HealthFacts {
  const found = reported.find((one) => one.name === name)
  if (found === undefined)
    return { name, passes: 0, pending: true, message: 'the leader has reported no current result' }
  return { name, passes: found.result === 'Passing' ? 1 : 0, message: found.message ?? 'well' }
}
