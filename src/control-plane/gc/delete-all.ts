import type { Core } from '../registry/core.ts'
import { type DeleteOptions, deleteObject } from '../registry/delete-object.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { Steps } from '../turns.ts'

interface Scope extends Pick<DeleteOptions, 'propagationPolicy'> {
  /** The key prefix: `namespace/`, or empty for all objects. */
  readonly prefix: string
}

/** Deletes the existing objects of a kind that are not terminating yet, one per step. */
export function* deleteAll(core: Core, definition: ResourceDefinition, { prefix, ...options }: Scope): Steps {
  const collection = core.store.collection(storageName(definition))
  for (const { key, object } of collection.entries(prefix)) {
    const current = collection.get(key)
    if (
      current?.object.metadata.uid === object.metadata.uid &&
      current.object.metadata.deletionTimestamp === undefined
    ) {
      deleteObject(core, definition, current, options)
    }
    yield
  }
}
