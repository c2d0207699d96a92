/**
 * Finds the settings to which a user can return after a rollout has failed or was cancelled. They are read from the
 * machines that still have them, and are stored whenever a batch begins, because the last batch leaves no such machine.
 */

import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { type FormerSettings, MAX_LISTED } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { settingsReturnedTo } from '../limits/repair.ts'
import type { MachineFacts, Settings } from '../provider-facts.ts'
import { sameSet, settingsDrift } from '../state/out-of-date.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { bounded } from '../state/stored-lists.ts'

type Former = Omit<FormerSettings, 'group'>

/**
 * Returns the settings under which no unchanged machine has to change. There are none if those machines differ in their
 * image, offering or affinity groups: the failed value would stay stored, and going back would apply it to them.
 * @internal
 */
export function formerOf(machines: readonly Pick<MachineFacts, 'settings'>[], wanted: Settings): Former | undefined {
  const valuesOf = <Field extends keyof Former>(field: Field): NonNullable<Settings[Field]>[] =>
    machines
      .filter(({ settings }) => settingsDrift(settings, { [field]: wanted[field] }).length > 0)
      .flatMap(({ settings }) => (settings[field] === undefined ? [] : [settings[field]]))
  const images = valuesOf('image')
  const offerings = valuesOf('offering')
  const affinities = valuesOf('affinityGroups')
  const disks = valuesOf('rootDiskSizeGB')
  if (
    [images, offerings].some((values) => new Set(values).size > 1) ||
    affinities.some((groups) => !sameSet(groups, affinities[0] ?? []))
  )
    return undefined
  const former = omitUndefined<Former>({
    image: images[0],
    offering: offerings[0],
    // A larger disk meets a smaller size, so the smallest one makes no disk grow.
    rootDiskSizeGB: disks.length === 0 ? undefined : Math.min(...disks),
    affinityGroups: affinities[0]?.slice(),
  })
  return Object.keys(former).length === 0 ? undefined : former
}

/** Returns the former settings of each group that has any. */
function formerOfGroups({ observed, spec, profile, byGroup }: RunFacts): FormerSettings[] {
  return spec.nodeGroups.flatMap(({ name: group, settings }) => {
    // Only a new machine gets another image.
    const wanted = omitUndefined<Settings>({
      ...settings,
      image: profile.launchesMachines ? settings.image : undefined,
    })
    const machines = (byGroup.get(group) ?? []).flatMap(({ machine }) => machine ?? [])
    const unchanged = machines.filter((machine) => settingsDrift(machine.settings, wanted).length > 0)
    const stored = profile.recordsRestarts ? [] : (observed.cluster.status?.formerSettings ?? [])
    const recorded = stored.filter((one) => one.group === group).map((one) => ({ settings: one }))
    const former = formerOf(unchanged.length > 0 ? unchanged : recorded, wanted)
    return former === undefined ? [] : { group, ...former }
  })
}

const changesSettings = ({ profile }: RunFacts): boolean => profile.rollsGroups && !profile.changesVersion

/**
 * Returns the `status.formerSettings` to store with a batch that begins. A group that goes back keeps its entry, by which
 * the later batches are recognized as a rollback.
 */
export function formerSettingsToStore(facts: RunFacts): FormerSettings[] | undefined {
  const stored = facts.observed.cluster.status?.formerSettings
  if (!changesSettings(facts) || facts.profile.recordsRestarts) return stored
  const goesBack = ({ group }: FormerSettings): boolean => settingsReturnedTo(facts, group) !== undefined
  const others = formerOfGroups(facts).filter((one) => !goesBack(one))
  return bounded([...(stored ?? []).filter(goesBack), ...others], MAX_LISTED)
}

/** Returns the `status.formerSettings` to keep when an operation ends. After a success there is nothing to go back from. */
export const formerSettingsAfter = ({ observed }: RunFacts, { phase }: Outcome): FormerSettings[] | undefined =>
  phase === 'Succeeded' ? undefined : observed.cluster.status?.formerSettings

/** Returns the way back for the groups that the operation was working on. */
export function formerSettings(facts: RunFacts): FormerSettings[] | undefined {
  if (!changesSettings(facts)) return undefined
  const worked = new Set(facts.observed.members.filter(({ name }) => facts.entries.has(name)).map(({ group }) => group))
  return bounded(
    formerOfGroups(facts).filter(({ group }) => worked.size === 0 || worked.has(group)),
    MAX_LISTED,
  )
}
