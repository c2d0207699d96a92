/** Why the API server would not create a workload's pods. */
import { quantityOf } from '../../../api/quantity.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isLive, type Workload } from './workloads.ts'

/** The API server's reason for not creating the workload's pods, if it is known. */
export function creationRefusal({ observed }: RunFacts, { uid, object }: Workload): string | undefined {
  const failure = object?.status?.conditions?.find(({ type, status }) => type === 'ReplicaFailure' && status === 'True')
  const event = observed.scheduling?.failedCreations?.findLast(({ involvedObject }) => involvedObject.uid === uid)
  return (failure ?? event)?.message
}

/** Why an evicted pod of the workload would not be recreated, if its pods are being refused already. */
export function lastingRefusal(facts: RunFacts, workload: Workload): string | undefined {
  const refusal = workload.pods.filter(isLive).length < workload.wanted ? creationRefusal(facts, workload) : undefined
  return refusal === undefined || isQuotaJustFull(refusal) ? undefined : refusal
}

/** An eviction frees what the successor needs, unless more is used than the quota allows. Only the message has the numbers. */
function isQuotaJustFull(refusal: string): boolean {
  const [, ...lists] = /exceeded quota: .* used: (\S+), limited: (\S+)/.exec(refusal) ?? []
  const [used, limited] = lists.map((list) => list.split(',').map((entry) => quantityOf(entry.split('=')[1])))
  return used?.every((amount, index) => amount <= (limited?.[index] ?? 0)) === true
}
