/**
 * The results of health checks in `status.healthChecks`, from which every replica previews the same plan. They are for
 * previews and people only: an operation decides from the results in the leader's memory.
 *
 * The status has no heartbeat, because it is written only when a result changes. Instead, a stored result counts as long as
 * the leader that wrote it holds its Lease and the check is unchanged.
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

/** Keeps `since` while the result stays the same. */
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

/** Returns the stored results that are not stale. @throws KubeError */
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

/** In whole seconds, like `since`, which comes from the same clock. Undefined while nobody leads. */
function leaderSince(lease: CoordinationLease | undefined, now: number): number | undefined {
  const { holderIdentity, acquireTime, renewTime, leaseDurationSeconds = 0 } = lease?.spec ?? {}
  const acquiredAt = parseTimestamp(acquireTime ?? undefined)
  const endsAt = (parseTimestamp(renewTime ?? undefined) ?? 0) + leaseDurationSeconds * 1000
  return holderIdentity && acquiredAt !== undefined && now < endsAt ? acquiredAt - (acquiredAt % 1000) : undefined
}

/** A check without a result does not pass. */
export function reportedFacts(name: string, reported: readonly HealthCheckStatus[]): HealthFacts {
  const found = reported.find((one) => one.name === name)
  if (found === undefined)
    return { name, passes: 0, pending: true, message: 'the leader has reported no current result' }
  return { name, passes: found.result === 'Passing' ? 1 : 0, message: found.message ?? 'well' }
}
