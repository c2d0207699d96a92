/** Mirrors into the guest the host's StorageClasses that its pool allows, without their parameters. */
import { DEFAULT_CLASS_ANNOTATION, STORAGE_CLASSES, type StorageClass } from '../../api/builtin/storage.ts'
import type { KubeObject } from '../../api/resource.ts'
import { isSynced, SYNCED_LABEL } from './names.ts'
import { NOTHING, type Pair, type Plan } from './plan.ts'
import type { SyncPolicy } from './settings.ts'

/**
 * Returns the names of the StorageClasses that the guest may use, with its default first. If the pool sets no list, the
 * guest gets only the host's default class. Of several defaults, the newest counts, as in Kubernetes.
 */
export function allowedClasses(policy: SyncPolicy, hostClasses: readonly KubeObject[]): readonly string[] {
  const defaults = hostClasses
    .map(({ metadata }) => metadata)
    .filter(({ annotations }) => annotations?.[DEFAULT_CLASS_ANNOTATION] === 'true')
    .sort((a, b) => (b.creationTimestamp ?? '').localeCompare(a.creationTimestamp ?? ''))
  return policy.storageClasses ?? defaults.slice(0, 1).map(({ name }) => name)
}

export function planStorageClass({ guest, host }: Pair<StorageClass>, allowed: readonly string[]): Plan {
  if (guest !== undefined && !isSynced(guest)) return NOTHING
  const write = { side: 'guest', type: STORAGE_CLASSES } as const
  const remove: Plan = guest === undefined ? NOTHING : { actions: [{ ...write, kind: 'Delete', object: guest }] }
  if (host === undefined || !allowed.includes(host.metadata.name)) return remove
  const { provisioner, reclaimPolicy, volumeBindingMode, allowVolumeExpansion } = host
  const { name } = host.metadata
  const annotations = { ...guest?.metadata.annotations, [DEFAULT_CLASS_ANNOTATION]: String(name === allowed[0]) }
  const fixed = { provisioner, reclaimPolicy, volumeBindingMode }
  if (guest === undefined) {
    const object = {
      metadata: { name, labels: { [SYNCED_LABEL]: 'true' }, annotations },
      ...fixed,
      allowVolumeExpansion,
    }
    return { actions: [{ ...write, kind: 'Create', object }] }
  }
  if ((Object.keys(fixed) as (keyof typeof fixed)[]).some((field) => guest[field] !== host[field])) return remove
  const fields = { allowVolumeExpansion }
  return { actions: [{ ...write, kind: 'Patch', object: guest, metadata: { annotations }, fields }] }
}
