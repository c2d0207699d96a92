/** Finds the settings to which a user can return after a rollout has failed. They are read from the machines that still have them. */

import type { FormerSettings } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { MachineFacts, Settings } from '../provider-facts.ts'
import { outOfDate, sameSet } from '../state/out-of-date.ts'
import type { RunFacts } from '../state/run-facts.ts'

type Former = Omit<FormerSettings, 'group'>

/**
 * Returns the settings under which no unchanged machine has to change. There are none if those machines differ in their
 * offering or affinity groups: the failed value would stay stored, and going back would apply it to them.
 * @internal
 */
export function formerOf(machines: readonly MachineFacts[], wanted: Settings): Former | undefined {
  const valuesOf = <Field extends keyof Former>(field: Field): NonNullable<Settings[Field]>[] =>
    machines
      .filter((machine) => outOfDate(machine, { [field]: wanted[field] }).length > 0)
      .flatMap(({ settings }) => (settings[field] === undefined ? [] : [settings[field]]))
  const offerings = valuesOf('offering')
  const affinities = valuesOf('affinityGroups')
  const disks = valuesOf('rootDiskSizeGB')
  if (new Set(offerings).size > 1 || affinities.some((groups) => !sameSet(groups, affinities[0] ?? [])))
    return undefined
  const former = omitUndefined<Former>({
    offering: offerings[0],
    // A larger disk meets a smaller size, so the smallest one makes no disk grow.
    rootDiskSizeGB: disks.length === 0 ? undefined : Math.min(...disks),
    affinityGroups: affinities[0]?.slice(),
  })
  return Object.keys(former).length === 0 ? undefined : former
}

export function formerSettings({ observed, spec, profile, entries, byGroup }: RunFacts): FormerSettings[] {
  if (!profile.rollsGroups || profile.changesVersion) return []
  const worked = new Set(observed.members.filter(({ name }) => entries.has(name)).map(({ group }) => group))
  return spec.nodeGroups.flatMap(({ name: group, settings: wanted }) => {
    const machines = (byGroup.get(group) ?? []).flatMap(({ machine }) => machine ?? [])
    const former = formerOf(machines, wanted)
    const isConcerned = worked.size === 0 || worked.has(group)
    return isConcerned && former !== undefined ? { group, ...former } : []
  })
}
