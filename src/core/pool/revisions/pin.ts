/**
 * Decides when a pin ends. A pin, set by `kobe pool undo`, makes a pool use an earlier revision in place of its
 * manifest. It ends when the pool's own template or readiness gates are edited, or when a BootstrapConfig whose change
 * was undone is edited. Edits of other BootstrapConfigs wait until the pin ends, because they may come from another
 * team that knows nothing of the undo.
 */

import type { Pin } from '../../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { KnownHash, PoolObserved, SpecHashState, StoredTemplate } from '../observed.ts'
import { changedPaths, remainingChanges } from '../spec-change.ts'
import { type Build, currentRevision, findRevision } from './history.ts'

/**
 * Reports whether the pin is still in force, given the hash of the pool's manifest. The pin stays if that hash cannot
 * be computed, because a missing BootstrapConfig may come back unchanged.
 */
export function pinHolds(pin: Pin, applied: SpecHashState): boolean {
  if (applied.state !== 'known') return true
  if (pin.gates !== undefined && pin.gates !== applied.gates) return false
  if (pin.template === applied.digest) return true
  if (pin.spec === undefined || pin.spec !== applied.parts?.().spec) return false
  return !pin.bootstraps?.some((config) => config.undone && isEdited(config, applied))
}

const isEdited = (
  { name, digest }: NonNullable<Pin['bootstraps']>[number],
  template: Pick<KnownHash, 'parts'>,
): boolean => template.parts?.().bootstraps.find((config) => config.name === name)?.digest !== digest

/**
 * Returns the pin with the `undone` and `waiting` flags of its BootstrapConfigs updated. The manifest's digests are
 * recorded only once. If they followed an edit that is waiting, that edit would count as undone, and the next edit
 * would end the pin.
 */
export function updatePin(pin: Pin, applied: SpecHashState, pinned: StoredTemplate): Pin {
  if (applied.state !== 'known' || pinned.state !== 'usable') return pin
  const recorded: Pin = pin.spec === undefined ? { ...pin, ...digestsOf(applied) } : pin
  const bootstraps = recorded.bootstraps?.map((config) =>
    omitUndefined<typeof config>({
      ...config,
      undone: isEdited(config, pinned) || undefined,
      waiting: isEdited(config, applied) || undefined,
    }),
  )
  return omitUndefined({ ...recorded, bootstraps })
}

function digestsOf({ digest, gates, parts }: KnownHash): Omit<Pin, 'since' | 'from'> {
  const { spec, bootstraps = [] } = parts?.() ?? {}
  return omitUndefined({
    template: digest,
    gates,
    spec,
    bootstraps: bootstraps.length > 0 ? [...bootstraps] : undefined,
  })
}

/** Returns the undone changes that are still in the manifest, if an edit of the manifest has just ended the pool's pin. */
export function reappliedChanges({ pool: { status }, specHash, pinned, templates }: PoolObserved): string[] {
  const current = currentRevision(status)
  const pin = status?.pin
  if (pin?.template === undefined || pinned !== undefined || current === undefined) return []
  if (specHash.state !== 'known' || specHash.inputs === undefined) return []
  const [good, undone] = [current, omitUndefined<Build>({ template: pin.template, gates: pin.gates })]
    .map((build) => templates.read(build))
    .map((stored) => (stored.state === 'usable' ? stored.inputs : undefined))
  if (good !== undefined && undone !== undefined) return remainingChanges(good, undone, specHash.inputs)
  // If the undone template is not stored, a field that was corrected cannot be told from one that is still wrong. So
  // every undone field that still differs from the pinned template is named.
  const differing = good && changedPaths(good, specHash.inputs)
  return findRevision(status, pin.from)?.changes?.filter((change) => differing?.includes(change)) ?? []
}
