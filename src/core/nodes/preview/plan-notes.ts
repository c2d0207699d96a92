/** Builds the notes of a dry-run plan that concern the whole operation and not a single batch. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsPlaceIn } from '../../drain/filters.ts'
import { DEFAULT_DRAIN_POLICY } from '../../drain/model.ts'
import { ownerName } from '../../drain/pod.ts'
import type { Note } from '../../plan.ts'
import { replacementProblem } from '../batches/replacements.ts'
import { drainPolicyOf } from '../limits/drain-policy.ts'
import { jobCheckNotes } from '../limits/foreseen-health.ts'
import { labelsAtRisk } from '../limits/successor-labels.ts'
import type { ClusterNode, ManagedClusterObserved } from '../model.ts'
import type { Settings } from '../provider-facts.ts'
import { problemsAtEnd } from '../run/plan-next.ts'
import { freezesOf } from '../run/wait.ts'
import type { PlannedBatch } from '../state/cluster-insight.ts'
import { hooksOf } from '../state/hooks.ts'
import { describeInheritance } from '../state/inheritance.ts'
import { describeLedger } from '../state/ledger.ts'
import { describeUnreported, largerDisk, settingsDrift } from '../state/out-of-date.ts'
import { overrideNotes } from '../state/overrides.ts'
import { named } from '../state/problem.ts'
import { isRunning, isStopped, nodeTimeoutMs, podsOn, type RunFacts, wantedOf } from '../state/run-facts.ts'
import { aboutNode, foreignCordonNotes, hasForeignCordon, note } from '../state/step.ts'
import {
  describeNodeTimeout,
  drainTimeoutOf,
  drainTimeoutSetting,
  nodeTimeoutOf,
  nodeTimeoutSetting,
} from '../state/timeouts.ts'
import { skippedMinorNotes } from '../upgrade/skipped-minors.ts'

export function planNotes(observed: ManagedClusterObserved, facts: RunFacts, batches: readonly PlannedBatch[]): Note[] {
  const planned = batches.flatMap(({ nodes }) => nodes.flatMap(({ name }) => facts.byName.get(name) ?? []))
  const back = observed.members.filter(({ name, node }) => node !== undefined && facts.byName.get(name)?.node !== node)
  return [
    ...freezesOf(facts).map(({ reason }) =>
      note(NodeReason.Frozen, `nothing starts while frozen: ${reason}`, 'Warning'),
    ),
    ...largerDiskNotes(facts),
    ...overrideNotes(facts.observed),
    ...skippedMinorNotes(facts.observed),
    ...controlPlaneNotes(facts),
    ...imageNotes(facts),
    ...unreportedNotes(facts),
    ...inheritanceNotes(facts, planned),
    ...needNotes(facts, planned),
    ...responderNotes(facts, planned),
    ...lifecycleNotes(planned),
    ...jobCheckNotes(observed.cluster),
    ...(batches.length === 0 ? [] : cappedDrainNotes(facts)),
    ...(batches.length === 0 ? [] : hooksOf(facts)).map(({ name, when }) =>
      note(
        NodeReason.RunningHook,
        `hook ${name} (${when}) is not part of this plan: its Job runs only during the operation`,
      ),
    ),
    ...back.map(({ name, node }) => {
      const message = `${name} was left behind by an earlier run and is put back in use first`
      return note(NodeReason.LeftoverReleased, message, 'Info', aboutNode(name, node?.uid))
    }),
    ...recoveryNotes(observed, facts),
    ...batches.flatMap(({ nodes, waitsFor }) =>
      waitsFor.map((what) => note(NodeReason.PreflightFailed, `before ${nodes[0]?.name}: ${what}`, 'Warning')),
    ),
    ...(batches.length === 0 ? endNotes(facts) : []),
    ...(facts.profile.launchesMachines
      ? describeLedger(observed).map((what) => note(NodeReason.Provisioning, `resolved first: ${what}`))
      : foreignCordonNotes(planned.flatMap(({ node }) => node ?? []))),
    ...otherCordonNotes(facts, planned),
    ...planned.filter(isBusy).map(({ name, machine }) => {
      // In `kobe node maintain`, the machine's state is only derived from the stage of its command, so the activity is shown instead.
      const why = (machine?.command && machine.activity) ?? `its machine is ${machine?.state}`
      const message = `${name}: ${why}: the run would wait for it, ${nodeTimeoutOf(facts.spec)} at most`
      return note(NodeReason.PreflightFailed, message, 'Warning', aboutNode(name))
    }),
  ]
}

/** Names the damaged workloads that the plan expects to recover on the nodes that are put back in use. */
function recoveryNotes({ cluster }: ManagedClusterObserved, { observed }: RunFacts): Note[] {
  const assumed = (cluster.status?.damage ?? []).filter((one) => !observed.cluster.status?.damage?.includes(one))
  const message = `the run then waits until the pods of ${named(assumed)} have a node and are Ready`
  return assumed.length === 0 ? [] : [note(NodeReason.DamageRemains, message, 'Info')]
}

/** Names the cordoned nodes beside the planned ones that have no note of their own, because they reduce the capacity too. */
function otherCordonNotes({ observed, profile }: RunFacts, planned: readonly ClusterNode[]): Note[] {
  const groups = new Set(planned.map(({ group }) => group))
  const told = new Set(profile.launchesMachines ? [] : planned)
  const others = observed.members.filter(
    (one) => hasForeignCordon(one.node) && one.node?.ready && groups.has(one.group) && !told.has(one),
  )
  const message = `somebody else has cordoned ${named(others)}, which does not count against --max-unavailable`
  return others.length === 0 || profile.leavesNoPod ? [] : [note(NodeReason.ForeignCordon, message)]
}

/** Returns a warning for each thing that an earlier run has left open, and that holds a run with no node left to change. */
function endNotes(facts: RunFacts): Note[] {
  const { profile, observed } = facts
  if (!profile.rollsGroups || !observed.nodesKnown || !observed.machinesKnown) return []
  // A resumed retirement counts its earlier nodes as done, and so waits for their replacements. A plan has no such count.
  const problems = [...problemsAtEnd(facts), (observed.retired?.length && replacementProblem(facts)) || []].flat()
  return [...new Set(problems.map(({ message }) => message))].map((what) =>
    note(NodeReason.PreflightFailed, `before the end: ${what}`, 'Warning'),
  )
}

/** Warns if the user has chosen a drain timeout that is never reached, because the node's whole turn times out first. */
function cappedDrainNotes(facts: RunFacts): Note[] {
  const { spec, observed } = facts
  const { timeoutMs } = drainPolicyOf(observed)
  // The timeout of a forced drain that comes with the request is added to the node's.
  const isChosen = timeoutMs !== DEFAULT_DRAIN_POLICY.timeoutMs && observed.operation.spec.drainTimeout === undefined
  if (!isChosen || timeoutMs <= nodeTimeoutMs(facts)) return []
  const message = `a drain ends after ${describeNodeTimeout(spec)}, and not after ${drainTimeoutOf(spec)} (${drainTimeoutSetting(spec)}): raise ${nodeTimeoutSetting(spec)} too, because it limits a node's whole turn`
  return [note(NodeReason.NodeTimeout, message, 'Warning')]
}

function controlPlaneNotes({ observed }: RunFacts): Note[] {
  const { ownedBy, controlPlaneSkipped } = observed.capabilities
  return ownedBy === undefined || controlPlaneSkipped === undefined
    ? []
    : [note(NodeReason.Unsupported, controlPlaneSkipped)]
}

/** Names the nodes that cannot return to their group's disk size. A replacement gets a new disk, so it needs no such note. */
function largerDiskNotes({ profile, spec, byGroup }: RunFacts): Note[] {
  if (!profile.rollsGroups || profile.launchesMachines) return []
  return spec.nodeGroups.flatMap(({ name, settings }) => {
    const larger = (byGroup.get(name) ?? []).filter(({ machine }) => largerDisk(machine, settings) !== undefined)
    const message = `${named(larger)} cannot go back to a root disk of ${settings.rootDiskSizeGB} GB, because a disk cannot shrink; only a replacement gets that size`
    return larger.length === 0 ? [] : [note(NodeReason.DiskStaysLarger, message, 'Warning')]
  })
}

function unreportedNotes({ observed, spec }: RunFacts): Note[] {
  const message = describeUnreported(observed.members, spec.nodeGroups)
  return message === undefined ? [] : [note(NodeReason.NoData, message, 'Warning')]
}

/**
 * Returns a note about the labels and taints that were set by hand on nodes that a rotation replaces. With scaling
 * groups it is a warning, because they launch machines from a template, so that those settings may be lost.
 */
function inheritanceNotes({ observed, profile }: RunFacts, planned: readonly ClusterNode[]): Note[] {
  const isLost = observed.capabilities.scalingGroups === true
  const message = profile.launchesMachines ? describeInheritance(planned, isLost) : undefined
  return message === undefined ? [] : [note(NodeReason.Provisioning, message, isLost ? 'Warning' : 'Info')]
}

/** Returns a warning about the labels and taints that pods need from replacements to which Kobe cannot copy them. */
function needNotes(facts: RunFacts, planned: readonly ClusterNode[]): Note[] {
  const needs = planned.flatMap((member) => labelsAtRisk(facts, member))
  const listed = (names: string[]): string => someOf([...new Set(names)])
  const message = `the new nodes must come with ${listed(needs.map(({ what }) => what))}, which Kobe does not copy: ${listed(needs.map(({ pod }) => ownerName(pod)))} may have no place otherwise`
  return needs.length === 0 ? [] : [note(NodeReason.NoRoom, message, 'Warning')]
}

function responderNotes(facts: RunFacts, planned: readonly ClusterNode[]): Note[] {
  const { scheduling } = facts.observed
  const pods = planned
    .flatMap(({ name }) => podsOn(facts, name))
    .filter((pod) => pod.spec?.evictionResponders?.length && scheduling && needsPlaceIn(scheduling, pod))
  const responders = pods.flatMap(({ spec }) => spec?.evictionResponders?.map(({ name }) => name) ?? [])
  const message = `Kobe evicts the pods of ${someOf([...new Set(pods.map(ownerName))])} without asking their eviction responders (${someOf([...new Set(responders)])}): to move such a pod in their way, create an EvictionRequest for it first`
  return pods.length === 0 ? [] : [note(NodeReason.Unsupported, message, 'Warning')]
}

/** Since Kubernetes 1.37, an administrator or a tool such as `kubectl drain` can announce its work on a node with these conditions. */
const WORK_CONDITIONS = ['DrainInProgress', 'MaintenanceInProgress']

export function lifecycleNotes(planned: readonly ClusterNode[]): Note[] {
  return WORK_CONDITIONS.flatMap((condition) => {
    const busy = planned.filter(({ node }) =>
      node?.conditions?.some(({ type, status }) => type === condition && status === 'True'),
    )
    const message = `the condition ${condition} says that somebody else is working on ${named(busy)}: ask them before you go on, or leave such nodes out`
    return busy.length === 0 ? [] : [note(NodeReason.ForeignCordon, message, 'Warning')]
  })
}

function imageNotes(facts: RunFacts): Note[] {
  const { members, cluster } = facts.observed
  const count = members.filter(
    (member) =>
      settingsDrift(member.machine?.settings, omitUndefined<Settings>({ image: wantedOf(facts, member).image }))
        .length > 0,
  ).length
  const message = `${plural(count, 'node has', 'nodes have')} an outdated image, which only a replacement changes: see \`kobe node rotate ${cluster.metadata.name} --dry-run\``
  return count === 0 || facts.profile.launchesMachines ? [] : [note(NodeReason.Unsupported, message, 'Warning')]
}

/** Returns true if the node's machine is neither running nor stopped. Such a machine accepts no request until its transition ends. */
const isBusy = (member: ClusterNode): boolean => !isRunning(member) && !isStopped(member)
