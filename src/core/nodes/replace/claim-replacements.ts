/**
 * Picks and starts a batch of a rotation. The write that stores the batch also records its replacements in the
 * cluster's status (the ledger), before any of them is requested from the provider.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster-status.ts'
import type { NodeSettings } from '../../../api/v1alpha1/node-group.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Replacement } from '../../../api/v1alpha1/replacement-status.ts'
import { fnv1a32 } from '../../../base/fnv.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { isPostponed } from '../availability/long-jobs.ts'
import { beforeBatch } from '../availability/records/records.ts'
import { undrainableNodes } from '../batches/blocked-nodes.ts'
import { type BatchSelection, bootIdOf, pickBatch, type Work } from '../batches/pick-batch.ts'
import { leavesOut } from '../limits/left-out.ts'
import { imageChangesWith } from '../limits/repair.ts'
import { needsRoomFirst } from '../limits/room.ts'
import { needsRepair } from '../limits/work.ts'
import type { ClusterNode } from '../model.ts'
import { formerSettingsToStore } from '../run/former-settings.ts'
import { batchWith } from '../run/plan-next.ts'
import { setCluster } from '../state/held-cluster.ts'
import {
  aliveIn,
  baseSize,
  isGrownByOthers,
  isInLedger,
  isSpare,
  type Ledger,
  notInService,
  replacementRecordOf,
  replacementsOf,
  scalingGroupOf,
  settledLedger,
  successorOf,
} from '../state/ledger.ts'
import { newMachineName } from '../state/machine-name.ts'
import { launchedAtOf } from '../state/out-of-date.ts'
import { named } from '../state/problem.ts'
import { differs, hasMachine, type RunFacts } from '../state/run-facts.ts'
import { report, type Step } from '../state/step.ts'
import { isSpareMember, surges } from '../state/surge.ts'
import { withExpectations } from './expectations.ts'
import { newestOf, othersInGroup } from './new-machines.ts'

/**
 * Returns the next batch of a rotation. Nodes that are down go first. Then an extra machine that an earlier batch left
 * is used or removed, and after that the regular order applies.
 */
export function pickReplacements(facts: RunFacts, work: Work): BatchSelection | undefined {
  const { observed } = facts
  const pick = pickBatch(facts, work)
  if (pick?.members.some((member) => notInService(observed, member) !== undefined)) return pick
  const due = work.queue[0]?.candidates.filter((member) => !isPostponed(facts, member)) ?? []
  const drainable = due.filter(({ name }) => !undrainableNodes(facts).has(name))
  const next = drainable.length > 0 ? drainable : due
  const member = [...resolveSpares(facts, next), ...surplusOfGroups(facts, next)].find(
    (one) => leavesOut(facts, one) === undefined,
  )
  const group = facts.groups.get(member?.group ?? '')
  if (member === undefined || group === undefined) return pick
  return { group, members: [member], message: `an earlier batch left an extra machine in group ${group.name}` }
}

/**
 * Returns the node to remove for each spare, which is an extra machine that an earlier batch left. If the spare is up
 * to date and the node that it was meant to replace is due now, that node is removed. Otherwise the spare itself is
 * removed.
 */
function resolveSpares(facts: RunFacts, next: readonly ClusterNode[]): ClusterNode[] {
  return replacementsOf(facts.observed).flatMap((replacement) => {
    const spare = successorOf(facts.observed, replacement)
    if (spare === undefined || !isSpare(facts.observed, replacement)) return []
    return differs(facts, spare) ? spare : (next.find(({ name }) => name === replacement.replaces) ?? spare)
  })
}

/**
 * Finds the scaling groups that an earlier batch left above their normal size, and returns the newest machine of each,
 * so that it is removed. The group whose nodes are replaced next is exempt, because it uses the extra machine as its
 * surge. A group that somebody else has grown is exempt too.
 */
function surplusOfGroups({ observed }: RunFacts, next: readonly ClusterNode[]): ClusterNode[] {
  return (observed.scalingGroups ?? []).flatMap((group) => {
    const alive = aliveIn(observed, group.name)
    const hasSurplus = Math.min(alive.length, group.size) > baseSize(observed, group)
    const mayShrink = hasSurplus && next[0]?.group !== group.name && !isGrownByOthers(observed, group)
    return (mayShrink && newestOf(alive)) || []
  })
}

export function claimReplacements(facts: RunFacts, pick: BatchSelection): Step {
  const { observed } = facts
  const { members } = pick
  const group = pick.group.name
  const entries = members.map((member) => entryFor(facts, member))
  const begun = batchWith(facts, pick, entries)
  const batch = omitUndefined<Batch>({
    ...begun,
    surge: surges(facts, members) || needsRoomFirst(facts, members) || undefined,
    outdated: othersInGroup(facts, { group, nodes: begun.nodes }).filter((member) => differs(facts, member)).length,
  })
  const ledger = observed.capabilities.scalingGroups ? withSurge(facts, batch) : withReplacements(facts, members)
  const status = omitUndefined<ManagedClusterStatus>({
    ...observed.cluster.status,
    ...withExpectations(facts, members, ledger),
    formerSettings: formerSettingsToStore(facts),
    imageChanges: imageChangesWith(facts, members[0]),
    operation: { ...beforeBatch(facts, members), batch },
  })
  const message = `next: ${named(members) || 'no node'} (${pick.message})`
  return { ...report(NodeReason.BatchClaimed, message), actions: [setCluster(observed.cluster, status)] }
}

const entryFor = (facts: RunFacts, member: ClusterNode): BatchNode =>
  omitUndefined({
    name: member.name,
    ...bootIdOf(member),
    machineId: member.machine?.id ?? facts.observed.etcd?.members.find(({ name }) => name === member.name)?.machineId,
    surplus: isSurplus(facts, member) || undefined,
  })

const isSurplus = (facts: RunFacts, member: ClusterNode): boolean =>
  hasMachine(member) && !differs(facts, member) && (isInLedger(facts.observed, member) || !needsRepair(facts, member))

function withSurge(facts: RunFacts, { group, surge, nodes, startedAt }: Batch): Ledger {
  const { observed } = facts
  const ledger = settledLedger(observed)
  const scaling = scalingGroupOf(observed, group)
  if (scaling === undefined) return ledger
  const size = baseSize(observed, scaling)
  const surgesItself = scaling.ownSurge !== undefined
  const peak = Math.max(scaling.size, size + (surge && !surgesItself ? nodes.length : 0))
  const since = (surgesItself && firstLaunchedAhead(facts, group)) || startedAt
  const open = ledger.surges?.find((one) => one.group === group)
  const others = (ledger.surges ?? []).filter((one) => one !== open)
  return {
    ...ledger,
    surges: [
      ...others,
      { group, size, peak, startedAt: open?.startedAt ?? since, ...(open?.grownByOthers && { grownByOthers: true }) },
    ],
  }
}

/**
 * Returns the launch time of the group's first machine that is newer than all its outdated ones. A group that surges by
 * itself may launch such a machine before the batch starts. The recorded surge is dated back to that time, so that this
 * machine also has to go into service.
 */
function firstLaunchedAhead(facts: RunFacts, group: string): string | undefined {
  const alive = aliveIn(facts.observed, group)
  const lastOutdated = newestOf(alive.filter((member) => differs(facts, member)))
  const after = (lastOutdated && launchedAtOf(lastOutdated)) ?? facts.now
  const times = alive.map((member) => launchedAtOf(member) ?? 0).filter((time) => time > after)
  return times.length === 0 ? undefined : formatTimestamp(Math.min(...times))
}

function withReplacements(facts: RunFacts, members: readonly ClusterNode[]): Ledger {
  const ledger = settledLedger(facts.observed)
  const toReplace = members.filter((member) => !isSpareMember(facts, member))
  // If a node to be replaced is itself a failed replacement, its entry in the ledger is dropped, and its own replacement gets a new one.
  const kept = (ledger.replacements ?? []).filter(
    ({ name }) => !toReplace.some(({ machine }) => machine?.name === name),
  )
  const added = toReplace
    .filter(({ name }) => !kept.some(({ replaces }) => replaces === name))
    .map((member) => replacementFor(facts, member))
  return { ...ledger, replacements: [...kept, ...added] }
}

/**
 * Returns the ledger entry for the node's replacement. The new name has no random part, so repeating a request whose
 * outcome is unknown cannot create a second machine.
 */
function replacementFor({ observed }: RunFacts, member: ClusterNode): Replacement {
  const { name, group, zone, machine, node } = member
  const { metadata } = observed.cluster
  const suffix = [name, node?.uid ?? machine?.id]
    .map((seed) => fnv1a32(`${seed} ${metadata.uid}`).toString(36).slice(-5))
    .join('')
  const { affinityGroups, ...settings } = (machine ?? aliveIn(observed, group)[0]?.machine)?.settings ?? {}
  // The old node may be a failed replacement that never got its `providerData`, so the data in its own ledger entry is included.
  const providerData = { ...replacementRecordOf(observed, member)?.providerData, ...machine?.providerData }
  return omitUndefined({
    name: newMachineName(observed.cluster, group, suffix),
    replaces: name,
    // The version is passed on explicitly, because after an upgrade in place the image alone would bring the old version back.
    kubernetesVersion:
      machine?.kubernetesVersion ?? ((observed.capabilities.upgrade && node?.kubeletVersion) || undefined),
    group,
    zone,
    providerData: Object.keys(providerData).length === 0 ? undefined : providerData,
    settings: omitUndefined<NodeSettings>({
      ...settings,
      // Providers report 0 for a size that they do not know, which the status schema rejects.
      rootDiskSizeGB: settings.rootDiskSizeGB || undefined,
      affinityGroups: affinityGroups?.slice(),
    }),
  })
}
