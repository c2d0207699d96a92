/** Decides how a person can go on from a cluster's last operation. The CLI's advice and the page's buttons both come from here. */
import { whyNotResumable } from '../../api/remedy.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { FormerSettings } from '../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import type { OperationView } from './operation-schema.ts'

type Recovery = NonNullable<OperationView['recovery']>

const isLast = ({ metadata }: NodeOperation, { status }: ManagedCluster): boolean =>
  status?.operation === undefined && status?.lastOperation?.uid === metadata.uid

/** Returns undefined if another operation has begun since, or if this one is running normally. */
export function recoveryOf(operation: NodeOperation, cluster: ManagedCluster | undefined): Recovery | undefined {
  const { spec, status: { phase = 'Pending', counts, result, hold } = {} } = operation
  if (cluster === undefined) return undefined
  if (!hasEnded(operation)) return hold?.formerSettings && { goBack: hold.formerSettings }
  if (!isLast(operation, cluster)) return undefined
  const goBack = result?.formerSettings?.map((one) => asRecorded(one, cluster))
  const isChange = spec.type === 'Rollout' || spec.type === 'Upgrade'
  const hasRest = goBack !== undefined || counts === undefined || counts.done < counts.total
  return omitUndefined<Recovery>({
    resume: whyNotResumable({ ...spec, phase, progress: counts }) === undefined || undefined,
    goBack,
    cutShort: (phase === 'Cancelled' && isChange && hasRest) || undefined,
  })
}

/** The cluster's record wins, because a result of release 0.10.0 may name the settings that have failed. */
function asRecorded(former: FormerSettings, { status }: ManagedCluster): FormerSettings {
  const recorded = Object.entries(status?.formerSettings?.find(({ group }) => group === former.group) ?? {})
  return { ...former, ...Object.fromEntries(recorded.filter(([field]) => field in former)) }
}
