/** Compares a machine with the settings that its group wants. */

import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { ClusterNode } from '../model.ts'
import type { MachineFacts, Settings } from '../provider-facts.ts'
import { named } from './problem.ts'
import { isBehind, kubeletIsAt } from './version.ts'

/**
 * Returns the changes that a restart would make to the machine, as text. A disk that is larger than desired is
 * accepted, as is any setting that the group omits or the provider does not report. Images are not compared, because a
 * restart never changes them. Nor are CloudStack's affinity groups for dedicated hosts, which are not listed in
 * `affinityGroups`.
 */
export function outOfDate(machine: MachineFacts | undefined, wanted: Settings): string[] {
  if (machine === undefined) return []
  return DIFFERENCES.flatMap((difference) => difference(machine.settings, wanted) ?? [])
}

/** Returns the differences between a machine's settings and the wanted ones, as text. Unlike `outOfDate`, it compares the image too. */
export function settingsDrift(has: Settings | undefined, wanted: Settings): string[] {
  if (has === undefined) return []
  const otherImage = wanted.image !== undefined && has.image !== undefined && has.image !== wanted.image
  const others = DIFFERENCES.flatMap((difference) => difference(has, wanted) ?? [])
  return otherImage ? [`image ${has.image}, wanted ${wanted.image}`, ...others] : others
}

/** The settings that a restart can change. */
export const RESTART_SETTINGS = ['offering', 'rootDiskSizeGB', 'affinityGroups'] as const

/**
 * Returns the wanted settings that the provider does not report for a running machine. Such a machine is neither out of
 * date nor known to be up to date.
 */
const unreportedSettings = ({ machine }: ClusterNode, wanted: Settings): string[] =>
  machine?.state === 'Running'
    ? RESTART_SETTINGS.filter((field) => wanted[field] !== undefined && machine.settings[field] === undefined)
    : []

/** Returns a warning that names the settings which the provider does not report, or undefined if it reports all that the groups set. */
export function describeUnreported(
  members: readonly ClusterNode[],
  groups: readonly { readonly name: string; readonly settings: Settings }[],
): string | undefined {
  const wanted = new Map(groups.map(({ name, settings }) => [name, settings]))
  const fieldsOf = (member: ClusterNode): string[] => unreportedSettings(member, wanted.get(member.group) ?? {})
  const unknown = members.filter((member) => fieldsOf(member).length > 0)
  if (unknown.length === 0) return undefined
  const fields = [...new Set(unknown.flatMap(fieldsOf))].join(' or ')
  return `the provider reports no ${fields} for ${named(unknown)}, so it is unknown whether the settings are met`
}

export interface ReplacementTarget {
  readonly settings: Settings
  readonly version?: string | undefined
  /** The time, in epoch milliseconds, before which a machine must have been created to be replaced for its age. */
  readonly createdBefore?: number | undefined
}

const createdAtOf = ({ machine, node }: ClusterNode): number | undefined =>
  machine?.createdAt ?? parseTimestamp(node?.createdAt)

/** Returns when the machine was launched. That time distinguishes the machines that were launched during a rotation from older ones. */
export const launchedAtOf = (member: ClusterNode): number | undefined =>
  member.machine?.launchedAt ?? createdAtOf(member)

const versionDrift = (member: ClusterNode, version: string): string =>
  kubeletIsAt(member, version)
    ? `its upgrade to ${version} is unfinished`
    : `kubelet ${member.node?.kubeletVersion}, wanted ${version}`

/** Returns the ways in which the node falls short of a rotation's target, or an empty list if there are none. */
export function replacementReasons(
  member: ClusterNode,
  { settings, version, createdBefore }: ReplacementTarget,
): string[] {
  if (member.machine === undefined) return []
  const reasons = settingsDrift(member.machine.settings, settings)
  // A machine with an unknown image is replaced too. Otherwise a rotation to a new image would succeed without replacing anything.
  if (settings.image !== undefined && member.machine.state === 'Running' && member.machine.settings.image === undefined)
    reasons.push(`the provider reports no image, wanted ${settings.image}`)
  if (version !== undefined && isBehind(member, version)) reasons.push(versionDrift(member, version))
  if (createdBefore !== undefined && (createdAtOf(member) ?? createdBefore) < createdBefore)
    reasons.push(`created before ${formatTimestamp(createdBefore)}`)
  return reasons
}

type Difference = (has: Settings, wanted: Settings) => string | undefined

const DIFFERENCES: readonly Difference[] = [
  function offering(has, wanted) {
    if (wanted.offering === undefined || has.offering === undefined || has.offering === wanted.offering)
      return undefined
    return `offering ${has.offering}, wanted ${wanted.offering}`
  },
  function rootDisk(has, wanted) {
    if (wanted.rootDiskSizeGB === undefined || has.rootDiskSizeGB === undefined) return undefined
    if (has.rootDiskSizeGB >= wanted.rootDiskSizeGB) return undefined
    return `root disk of ${has.rootDiskSizeGB} GB, wanted ${wanted.rootDiskSizeGB} GB`
  },
  function affinityGroups(has, wanted) {
    if (wanted.affinityGroups === undefined || has.affinityGroups === undefined) return undefined
    if (sameSet(has.affinityGroups, wanted.affinityGroups)) return undefined
    return `affinity groups ${listed(has.affinityGroups)}, wanted ${listed(wanted.affinityGroups)}`
  },
]

const listed = (groups: readonly string[]): string => (groups.length === 0 ? 'none' : [...groups].sort().join(', '))

export function sameSet(left: readonly string[], right: readonly string[]): boolean {
  const both = new Set(right)
  return left.length === both.size && left.every((group) => both.has(group))
}

/**
 * Returns all wanted settings except the image if any of them differs, and none otherwise. A disk that is larger than
 * wanted keeps its size, because a provider refuses the whole change if it would shrink a disk.
 */
export function changesOf(machine: MachineFacts, wanted: Settings): Settings {
  const { image: _never, ...settings } = wanted
  if (outOfDate(machine, wanted).length === 0) return {}
  const rootDiskSizeGB = largerDisk(machine, wanted)
  return rootDiskSizeGB === undefined ? settings : { ...settings, rootDiskSizeGB }
}

/** Returns the size of the machine's root disk in GB if it is larger than wanted. */
export function largerDisk(machine: MachineFacts | undefined, wanted: Settings): number | undefined {
  const size = machine?.settings.rootDiskSizeGB ?? 0
  return size > (wanted.rootDiskSizeGB ?? Number.POSITIVE_INFINITY) ? size : undefined
}

/**
 * Returns the settings that can be restored if the machine does not start. The disk size is not among them, because a
 * disk cannot shrink.
 */
export const restorable = ({ offering, affinityGroups }: Settings): Settings =>
  omitUndefined({ offering, affinityGroups })

/** Returns true if the machine has these settings, ignoring its disk size and image. */
export const hasSettings = (machine: MachineFacts, settings: Settings): boolean =>
  outOfDate(machine, restorable(settings)).length === 0
