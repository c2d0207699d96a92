/**
 * Finds the settings to which a user can return after a rollout has failed or was cancelled: the last ones that worked.
 * They are read from the machines that still have them, and stored when the first batch begins. From then on the stored
 * ones count, because the machines that differ from a later request may be those that have failed.
 */

import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { type FormerSettings, MAX_LISTED } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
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

const recordOf = ({ observed }: RunFacts, group: string): Former => {
  const { group: _name, ...former } = observed.cluster.status?.formerSettings?.find((one) => one.group === group) ?? {}
  return former
}

const only = <Fields extends object>(fields: Fields, isKept: (field: string) => boolean): Partial<Fields> =>
  Object.fromEntries(Object.entries(fields).filter(([field]) => isKept(field))) as Partial<Fields>

/** Returns the settings that the operation gives a group's machines. Only a new machine gets another image. */
const wantedBy = ({ profile }: RunFacts, settings: Settings): Settings =>
  only(settings, (field) => field !== 'image' || profile.launchesMachines)

const lacking = ({ byGroup }: RunFacts, group: string, settings: Settings) =>
  (byGroup.get(group) ?? []).flatMap(({ name, machine }) =>
    machine && settingsDrift(machine.settings, settings).length > 0 ? { name, settings: machine.settings } : [],
  )

/** Returns the way back for a group, or undefined if it has none, or if all of its machines are back already. */
function formerOfGroup(facts: RunFacts, group: string, settings: Settings): Former | undefined {
  const wanted = wantedBy(facts, settings)
  const recorded = only(recordOf(facts, group), (field) => field in wanted)
  const unrecorded = only(wanted, (field) => !(field in recorded))
  const { failedNodes = [] } = facts.observed.cluster.status ?? {}
  const unchanged = lacking(facts, group, unrecorded).filter(({ name }) => !failedNodes.includes(name))
  const seen = unchanged.length === 0 ? {} : formerOf(unchanged, unrecorded)
  const isLeft = (field: string): boolean => {
    const [back, forth] = [only(recorded, (one) => one === field), only(wanted, (one) => one === field)]
    const isStoredOtherwise = !facts.profile.recordsRestarts && settingsDrift(recorded, forth).length > 0
    return isStoredOtherwise || lacking(facts, group, back).length > 0
  }
  const former = seen && { ...seen, ...only(recorded, isLeft) }
  return former && Object.keys(former).length > 0 ? former : undefined
}

const formerOfGroups = (facts: RunFacts): FormerSettings[] =>
  facts.spec.nodeGroups.flatMap(({ name: group, settings }) => {
    const former = formerOfGroup(facts, group, settings)
    return former === undefined ? [] : { group, ...former }
  })

const changesSettings = ({ profile }: RunFacts): boolean => profile.rollsGroups && !profile.changesVersion

/**
 * Returns the `status.formerSettings` to store with a batch that begins. A stored value is never replaced, so that a
 * second bad change cannot make the first one the way back, and so that later batches are recognized as a rollback.
 */
export function formerSettingsToStore(facts: RunFacts): FormerSettings[] | undefined {
  const stored = facts.observed.cluster.status?.formerSettings
  if (!changesSettings(facts) || facts.profile.recordsRestarts) return stored
  const found = formerOfGroups(facts)
  const all = facts.spec.nodeGroups.flatMap(({ name: group }) => {
    const entries = [...found, ...(stored ?? [])].filter((one) => one.group === group)
    return entries.length === 0 ? [] : (Object.assign({}, ...entries) as FormerSettings)
  })
  return bounded(all, MAX_LISTED)
}

/** Returns the `status.formerSettings` to keep when an operation ends. A success clears what it has shown to work. */
export function formerSettingsAfter(facts: RunFacts, { phase }: Outcome): FormerSettings[] | undefined {
  const stored = facts.observed.cluster.status?.formerSettings
  return phase === 'Succeeded'
    ? bounded(
        (stored ?? []).flatMap((one) => stillOpen(facts, one)),
        MAX_LISTED,
      )
    : stored
}

/**
 * Returns the part of a group's record that a successful operation leaves open. Its settings have worked if all
 * machines of the group have them, or if the operation has given them to a node and was no rollback.
 */
function stillOpen(facts: RunFacts, { group, ...recorded }: FormerSettings): FormerSettings[] {
  const settings = facts.spec.nodeGroups.find(({ name }) => name === group)?.settings
  if (settings === undefined) return []
  const { groups = [group] } = facts.observed.operation.spec
  if (!changesSettings(facts) || !groups.includes(group)) return [{ group, ...recorded }]
  const wanted = wantedBy(facts, settings)
  const outdated = lacking(facts, group, wanted).map(({ name }) => name)
  const others = [...outdated, ...(facts.observed.cluster.status?.failedNodes ?? [])]
  const hasChanged = !!facts.lock.done && facts.byGroup.get(group)?.some(({ name }) => !others.includes(name))
  const hasWorked = outdated.length === 0 || (hasChanged && settingsDrift(recorded, wanted).length > 0)
  const open = only(recorded, (field) => !hasWorked || (field in settings && !(field in wanted)))
  return Object.keys(open).length === 0 ? [] : [{ group, ...open }]
}

/** Returns the way back for the groups that the operation was working on. */
export function formerSettings(facts: RunFacts): FormerSettings[] | undefined {
  if (!changesSettings(facts)) return undefined
  const worked = new Set(facts.observed.members.filter(({ name }) => facts.entries.has(name)).map(({ group }) => group))
  return bounded(
    formerOfGroups(facts).filter(({ group }) => worked.size === 0 || worked.has(group)),
    MAX_LISTED,
  )
}
