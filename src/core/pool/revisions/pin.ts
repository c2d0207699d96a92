/**
 * When a pin ends. It ends when the pool's own template or readiness gates are edited, or a BootstrapConfig that the undo took back. Other
 * BootstrapConfigs may belong to another team, who know nothing of the undo, so their edits wait.
 */

import type { Pin } from '../../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { KnownHash, PoolObserved, SpecHashState, StoredTemplate } from '../observed.ts'
import { changedPaths, remainingChanges } from '../spec-change.ts'
import { type Build, currentRevision, findRevision } from './history.ts'

/** A manifest that cannot be read keeps the pin, because its BootstrapConfig may come back unchanged. */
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
 * Returns a pin that holds, with what it knows brought up to date. The digests of the manifest are recorded once: if they followed a
 * waiting edit, that edit would count as undone, and the next one would end the pin.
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

/** Returns the undone changes that the manifest still has, if it has just ended the pin in the pool's status. */
export function reappliedChanges({ pool: { status }, specHash, pinned, templates }: PoolObserved): string[] {
  const current = currentRevision(status)
  const pin = status?.pin
  if (pin?.template === undefined || pinned !== undefined || current === undefined) return []
  if (specHash.state !== 'known' || specHash.inputs === undefined) return []
  const [good, undone] = [current, omitUndefined<Build>({ template: pin.template, gates: pin.gates })]
    .map((build) => templates.read(build))
    .map((stored) => (stored.state === 'usable' ? stored.inputs : undefined))
  if (good !== undefined && undone !== undefined) return remainingChanges(good, undone, specHash.inputs)
  // Without the undone template, an edit cannot be told from a correction. So every field that still differs is named.
  const differing = good && changedPaths(good, specHash.inputs)
  return findRevision(status, pin.from)?.changes?.filter((change) => differing?.includes(change)) ?? []
}
