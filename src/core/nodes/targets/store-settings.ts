/** Validates changes to node group settings that come through the imperative APIs, and computes the groups to store. */

import type { ManagedCluster, NodeGroup, NodeSettings } from '../../../api/v1alpha1/managed-cluster.ts'
import { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { sameStatus } from '../../status-equality.ts'
import { cannotLose } from '../limits/quorum.ts'
import type { ClusterFacts, ClusterNode, ManagedClusterObserved } from '../model.ts'
import type { ProviderProblems, Settings } from '../provider-facts.ts'
import type { SettingsChanges } from '../state/cluster-insight.ts'
import { stateOf } from '../state/held-cluster.ts'
import { largerDisk, outOfDate, RESTART_SETTINGS, sameSet } from '../state/out-of-date.ts'
import type { Problem } from '../state/problem.ts'
import { countByType, isStopped } from '../state/run-facts.ts'

interface SettingsRequest {
  /** Whether existing nodes are updated to the settings too. */
  readonly rollout: boolean
  /** The groups as they would be stored. */
  readonly nodeGroups: readonly NodeGroup[]
  readonly problems: ProviderProblems
}

/** A rule that the settings of a group violate. */
export interface SettingsProblem extends Problem {
  readonly group?: string
  readonly fields?: readonly (keyof Settings)[]
}

/** Returns the groups with the changes applied, and a problem for each key that names neither a group nor a node type. */
export function withSettings(
  groups: readonly NodeGroup[],
  asked: SettingsChanges,
): { readonly nodeGroups: NodeGroup[]; readonly problems: readonly Problem[] } {
  const names = new Set(groups.map(({ name }) => name))
  const types = new Set<string>(groups.map(({ type }) => type))
  const ofType = (type: string) => (names.has(type) ? {} : (asked[type] ?? {}))
  return {
    nodeGroups: groups.map((group) => ({
      ...group,
      settings: withoutNulls({ ...group.settings, ...ofType(group.type), ...asked[group.name] }),
    })),
    problems: Object.keys(asked)
      .filter((name) => !names.has(name) && !types.has(name))
      .map((name) => refused(`there is no node group or type ${name}`)),
  }
}

const withoutNulls = (settings: SettingsChanges[string]): NodeSettings =>
  Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== null))

const refused = (message: string): Problem => ({ reason: NodeReason.SettingsRefused, message })

/** Returns every problem of the settings that would be stored. It changes nothing. */
export function settingsProblems(
  observed: ClusterFacts & Pick<ManagedClusterObserved, 'cluster'>,
  request: SettingsRequest,
): SettingsProblem[] {
  const before = new Map(observed.cluster.spec.nodeGroups.map(({ name, settings }) => [name, settings]))
  return request.nodeGroups.flatMap((group) => {
    const members = observed.members.filter((member) => member.group === group.name)
    const question = { observed, request, group, before: before.get(group.name) ?? {}, members }
    return RULES.flatMap((rule) => rule(question)).map(({ fields, message }) => ({
      ...refused(`group ${group.name}: ${message}`),
      group: group.name,
      fields,
    }))
  })
}

/** The sources from which a group without settings gets its first ones. */
interface BeforeGroups {
  /** The cluster-wide settings. Absent if the cluster has none, or its provider reports none. */
  readonly clusterWide?: Settings
  readonly members: readonly ClusterNode[]
}

/** Returns the groups with the changes applied. If no group has settings yet, their current values are recorded first. */
export function groupsToStore(
  groups: readonly NodeGroup[],
  asked: SettingsChanges,
  { clusterWide = {}, members }: BeforeGroups,
): ReturnType<typeof withSettings> {
  const isBefore = groups.every(({ settings }) => Object.keys(settings).length === 0)
  return withSettings(isBefore ? firstSettings(groups, clusterWide, members) : groups, asked)
}

/** Returns each difference between the stored settings and the asked ones as text, or undefined if there is none. */
export function settingsChanges(stored: readonly NodeGroup[], asked: readonly NodeGroup[]): string[] | undefined {
  const changes = asked.flatMap(({ name, settings }) => {
    const before = stored.find((group) => group.name === name)?.settings ?? {}
    const show = (value: unknown): string => (value === undefined ? 'unset' : String(value) || 'none')
    return (Object.keys({ ...before, ...settings }) as (keyof typeof settings)[])
      .filter((field) => !sameStatus(before[field], settings[field]))
      .map((field) => `${field} of ${name} from ${show(before[field])} to ${show(settings[field])}`)
  })
  return changes.length === 0 ? undefined : changes
}

/** Returns a problem if settings cannot be stored, because the cluster is being destroyed. */
export function refuseStoring(cluster: ManagedCluster): Problem | undefined {
  const isGoing = stateOf(cluster) === ClusterState.Destroying || cluster.metadata.deletionTimestamp !== undefined
  return isGoing ? { reason: NodeReason.StateRefused, message: 'the cluster is being destroyed' } : undefined
}

interface RuleInput {
  readonly observed: ClusterFacts
  readonly request: SettingsRequest
  /** The group as it would be stored. */
  readonly group: NodeGroup
  readonly before: NodeSettings
  readonly members: readonly ClusterNode[]
}

const violation = (message: string, ...fields: (keyof Settings)[]) => ({ message, fields })

/** The rules for one group's settings. Each returns its violations, with a message and the fields at fault. */
const RULES: readonly ((question: RuleInput) => ReturnType<typeof violation>[])[] = [
  function namesAreNotBlank({ group: { settings } }) {
    return (['offering', 'image', 'affinityGroups'] as const).flatMap((field) =>
      [settings[field] ?? []]
        .flat()
        .filter((name) => name === '' || name !== name.trim())
        .map((name) =>
          violation(`${field} ${JSON.stringify(name)} is blank, or starts or ends with whitespace`, field),
        ),
    )
  },
  function providerAgrees({ request, group, members }) {
    const problems = request.problems.get(group.name) ?? []
    return problems
      .filter(({ machineIds }) => !machineIds || members.some(({ machine }) => machineIds.includes(machine?.id ?? '')))
      .filter(({ field, onlyForExisting }) => {
        if (!onlyForExisting) return true
        // A shrinking disk is left to `noDiskShrinks`, whose message names the node.
        if (field === 'rootDiskSizeGB' && shrunk(group, members) !== undefined) return false
        // A problem that concerns only existing machines counts only if the rollout would change that setting on one of them.
        return request.rollout && members.some((member) => isChanged(member, group.settings, field))
      })
      .map(({ field, message }) => violation(`${field}: ${message}`, field))
  },
  function noDiskShrinks({ request, group, members }) {
    const larger = request.rollout ? shrunk(group, members) : undefined
    if (larger === undefined) return []
    const size = group.settings.rootDiskSizeGB
    // The size of the smallest disk changes no disk. It is the way back after a rollout has grown only some of them.
    if (size === Math.min(...members.flatMap(({ machine }) => machine?.settings.rootDiskSizeGB ?? []))) return []
    const has = larger.machine?.settings.rootDiskSizeGB
    const message = `the disk of ${larger.name} has ${has} GB and cannot shrink to ${size} GB: want ${has} GB or more`
    return [violation(message, 'rootDiskSizeGB')]
  },
  function noDedicationGroupIsNamed({ request, group, observed }) {
    if (request.problems.get(group.name)?.some(({ field }) => field === 'affinityGroups')) return []
    const dedication = new Set(observed.members.flatMap(({ machine }) => machine?.dedicationGroups ?? []))
    const named = (group.settings.affinityGroups ?? []).filter((name) => dedication.has(name))
    return named.map((name) =>
      violation(`affinity group ${name} dedicates hosts and is kept by itself: leave it out`, 'affinityGroups'),
    )
  },
  function noTypeThatCanLoseNoneIsRolled({ observed, request, group, before, members }) {
    if (!request.rollout) return []
    const why = cannotLose(group.type, countByType(observed.members))
    if (why === undefined) return []
    // Nodes that are already out of date or stopped do not count, because the change does not make them worse.
    const next = members.find(
      (member) => !isStopped(member) && !differs(member, before) && differs(member, group.settings),
    )
    if (next === undefined) return []
    const fields = RESTART_SETTINGS.filter((field) => differs(next, { [field]: group.settings[field] }))
    return [violation(`${next.name} would have to be restarted: ${why}`, ...fields)]
  },
]

/** Returns the first node whose disk would have to shrink. */
function shrunk({ settings }: NodeGroup, members: readonly ClusterNode[]): ClusterNode | undefined {
  return members.find(({ machine }) => largerDisk(machine, settings) !== undefined)
}

function isChanged(member: ClusterNode, wanted: NodeSettings, field: keyof Settings): boolean {
  if (field === 'rootDiskSizeGB') return member.machine?.settings.rootDiskSizeGB !== wanted.rootDiskSizeGB
  return differs(member, { [field]: wanted[field] })
}

const differs = ({ machine }: ClusterNode, settings: Settings): boolean => outOfDate(machine, settings).length > 0

/**
 * Gives the groups their first settings in a cluster that predates per-group settings. Each gets the cluster's offering
 * and disk size, so that changing one group does not change the others. A group's affinity groups are recorded if all
 * of its nodes have the same ones. Images are not copied.
 */
function firstSettings(
  groups: readonly NodeGroup[],
  clusterWide: Settings,
  members: readonly ClusterNode[],
): NodeGroup[] {
  return groups.map((group) => {
    const { offering, rootDiskSizeGB } = clusterWide
    const shared = sharedAffinity(members.filter((member) => member.group === group.name))
    const settings = omitUndefined<NodeSettings>({ offering, rootDiskSizeGB, affinityGroups: shared?.slice() })
    return { ...group, settings }
  })
}

function sharedAffinity(members: readonly ClusterNode[]): readonly string[] | undefined {
  const [first, ...others] = members.map(({ machine }) => machine?.settings.affinityGroups)
  if (first === undefined) return undefined
  return others.every((groups) => groups !== undefined && sameSet(groups, first)) ? first : undefined
}
