/** Finds the settings to which a user can return after a rollout has failed. They are read from the machines that still have them. */

import type { FormerSettings } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { MachineFacts, Settings } from '../provider-facts.ts'
import { outOfDate } from '../state/out-of-date.ts'
import type { RunFacts } from '../state/run-facts.ts'

/** Returns the value that all machines without the wanted one have. If they differ, no single value is the former one. */
function formerValue<Field extends keyof Settings>(
  machines: readonly MachineFacts[],
  wanted: Settings,
  field: Field,
): Settings[Field] | undefined {
  const unchanged = machines.filter((machine) => outOfDate(machine, { [field]: wanted[field] }).length > 0)
  const value = unchanged[0]?.settings[field]
  const isShared = unchanged.every(({ settings }) => String(settings[field]) === String(value))
  const hasGrown = field === 'rootDiskSizeGB' && unchanged.length < machines.length
  return isShared && !hasGrown ? value : undefined
}

export function formerSettings({ observed, spec, profile, entries, byGroup }: RunFacts): FormerSettings[] {
  if (!profile.rollsGroups || profile.changesVersion) return []
  const worked = new Set(observed.members.filter(({ name }) => entries.has(name)).map(({ group }) => group))
  return spec.nodeGroups.flatMap(({ name: group, settings: wanted }) => {
    const machines = (byGroup.get(group) ?? []).flatMap(({ machine }) => machine ?? [])
    const former = omitUndefined<Omit<FormerSettings, 'group'>>({
      offering: formerValue(machines, wanted, 'offering'),
      rootDiskSizeGB: formerValue(machines, wanted, 'rootDiskSizeGB'),
      affinityGroups: formerValue(machines, wanted, 'affinityGroups')?.slice(),
    })
    const isConcerned = worked.size === 0 || worked.has(group)
    return isConcerned && Object.keys(former).length > 0 ? { group, ...former } : []
  })
}
