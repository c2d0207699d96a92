/**
 * Brings the texts of an ended operation up to date. They were stored when it ended, but readers take their sentences
 * about workloads for the present. Those sentences are therefore made anew from the gaps and the cluster's damage.
 */
import { DOWN } from '../../api/causes.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationStatus } from '../../api/v1alpha1/node-operation.ts'
import type { GapRecord, RecordedGap } from '../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { describeGaps, namesOfOngoingGaps } from '../../core/nodes/gaps/report-gaps.ts'
import { NOT_RECOVERED } from '../../core/nodes/run/result.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { named } from '../../core/nodes/state/problem.ts'

const titleOf = (sentence: string): string => sentence.slice(0, sentence.indexOf(': ') + 2)

/** The stored length of an ongoing gap is that at the operation's end. Without it, clients count up to the present. */
const withOpenEnd = (gap: RecordedGap): RecordedGap =>
  gap.ongoing ? omitUndefined<RecordedGap>({ ...gap, seconds: undefined }) : gap

export function presentStatus(operation: NodeOperation, cluster: ManagedCluster | undefined): NodeOperationStatus {
  const { status = {} } = operation
  const { gaps, result, finishedAt = '' } = status
  if (cluster === undefined || gaps === undefined || !hasEnded(operation)) return status
  const down = namesOfOngoingGaps(gaps)
  const endedAt = Date.parse(finishedAt)
  const over = omitUndefined<GapRecord>({ ...gaps, items: gaps.items?.filter(({ ongoing }) => !ongoing) })
  const present = new Map<string, string | undefined>([
    [DOWN, down.length === 0 ? undefined : DOWN + named(down)],
    // Only the gaps that are over get a length, because that of an ongoing gap would be out of date at once.
    ...describeGaps(gaps, endedAt).map((sentence) => [titleOf(sentence), undefined] as const),
    ...describeGaps(over, endedAt).map((sentence) => [titleOf(sentence), sentence] as const),
  ])
  // The cluster's cache may lag, and still show this operation's lock instead of the damage that it has left.
  if (cluster.status?.operation?.uid !== operation.metadata.uid)
    present.set(`${NOT_RECOVERED}: `, describeDamage(operation, cluster))
  const retold = (text: string | undefined): string | undefined =>
    text
      ?.split('. ')
      .flatMap((sentence) => (present.has(titleOf(sentence)) ? (present.get(titleOf(sentence)) ?? []) : sentence))
      .join('. ')
      // What this sentence says of nodes and pods is not watched after the end, so it is dated.
      .replace('Needs attention: ', 'At its end, this needed attention: ') || undefined
  return omitUndefined<NodeOperationStatus>({
    ...status,
    gaps: omitUndefined<GapRecord>({ ...gaps, items: gaps.items?.map(withOpenEnd) }),
    message: retold(status.message),
    result: result && omitUndefined({ ...result, headline: retold(result.headline), cause: retold(result.cause) }),
  })
}

/** Only the cluster's last operation names the damage, because a later one may have caused it, and says so itself. */
function describeDamage({ metadata }: NodeOperation, { status }: ManagedCluster): string | undefined {
  const { operation: lock, lastOperation, damage } = status ?? {}
  return lock === undefined && lastOperation?.uid === metadata.uid && damage?.length
    ? `${NOT_RECOVERED}: ${damage.map(({ name }) => name).join('; ')}`
    : undefined
}
