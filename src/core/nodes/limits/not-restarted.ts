/**
 * Tracks nodes whose settings were changed without a reboot. A provider may report a stop, a change and a start
 * although the node never booted again. Its settings then look right, so only `status.notRestarted` keeps later
 * operations from calling it up to date.
 */
import { type BatchNode, MAX_BATCH, type ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { differs, isRunning, isSelected, type RunFacts } from '../state/run-facts.ts'
import type { LeftOut } from './left-out.ts'
import { isWork } from './work.ts'

type Records = NonNullable<ManagedClusterStatus['notRestarted']>

const openRecords = ({ observed, byName }: RunFacts): Records =>
  (observed.cluster.status?.notRestarted ?? []).filter(({ name, bootId }) => byName.get(name)?.node?.bootId === bootId)

/** Returns the `status.notRestarted` to write after a batch in which these nodes failed. */
export function notRestartedAfter(facts: RunFacts, failed: readonly BatchNode[]): Records | undefined {
  if (!facts.profile.rollsGroups || facts.profile.recordsRestarts) return facts.observed.cluster.status?.notRestarted
  const added = failed.flatMap(({ name, bootId, stopRequestedAt }) => {
    const member = facts.byName.get(name)
    const isChanged = stopRequestedAt !== undefined && member?.machine !== undefined && !differs(facts, member)
    return isChanged && bootId !== undefined && member.node?.bootId === bootId ? { name, bootId } : []
  })
  const kept = openRecords(facts).filter(({ name }) => !added.some((one) => one.name === name))
  const records = [...kept, ...added].slice(-MAX_BATCH)
  return records.length === 0 ? undefined : records
}

export function notRestarted(facts: RunFacts): LeftOut[] {
  if (!facts.profile.rollsGroups) return []
  return openRecords(facts).flatMap(({ name }) => {
    const member = facts.byName.get(name)
    if (member === undefined || facts.entries.has(name) || !isRunning(member)) return []
    if (!isSelected(facts.observed, member) || isWork(facts, member) || member.node?.doNotDisrupt) return []
    const command = `kobe node rollout ${facts.observed.cluster.metadata.name} --restart --node ${name}`
    const message = `its settings were changed, but it has not booted since: restart it with \`${command}\``
    return { name, reason: NodeReason.NotRestarted, message }
  })
}
