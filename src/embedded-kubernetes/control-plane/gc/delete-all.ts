import type { Steps } from '../../../base/steps.ts'
import type { Core } from '../registry/core.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { Entry } from '../store/entry.ts'

/**
 * Calls `remove` for the existing objects of a kind that are not terminating yet, one per step.
 * @param prefix the key prefix: `namespace/`, or empty for all objects
 */
export function* deleteAll(
  core: Core,
  definition: ResourceDefinition,
  prefix: string,
  remove: (entry: Entry) => Steps<unknown>,
): Steps {
  const collection = core.store.collection(storageName(definition))
  for (const { key, object } of collection.entries(prefix)) {
    const current = collection.get(key)
    if (
      current?.object.metadata.uid === object.metadata.uid &&
      current.object.metadata.deletionTimestamp === undefined
    ) {
      yield* remove(current)
    }
    yield
  }
}
