/** Keeps one object in the guest in its wanted state, even if the guest's administrator changes or deletes it. */
import type { DraftObject, ResourceType } from '../../../api/resource.ts'
import { ensure } from '../../../core/sync/services/ensure.ts'
import { type Controller, ReconcileLoop } from '../../../kube/controller/reconcile-loop.ts'
import { enqueueOnChange } from '../../../kube/controller/sources.ts'
import { keyOf, objectKey } from '../../../kube/object-key.ts'
import { execute } from './execute.ts'
import type { Frame } from './frame.ts'

/**
 * Returns a controller that creates `wanted` in the guest and reverts changes to the fields that `wanted` sets. Its
 * first reconcile waits for `after`.
 */
export function keepInGuest(frame: Frame, type: ResourceType, wanted: DraftObject, after?: Promise<void>): Controller {
  const { namespace, name = '' } = wanted.metadata
  const cache = frame.guest.cache(type)
  const key = keyOf(namespace, name)
  const controller = new ReconcileLoop({
    name: `${type.plural}/${name}`,
    clock: frame.clock,
    log: frame.log,
    maxDelayMs: 10_000,
    sources: (loop) => [enqueueOnChange(cache, loop, (object) => (objectKey(object) === key ? [key] : []))],
    async reconcile() {
      await after
      await execute(frame, ensure({ side: 'guest', type }, wanted, cache.get(namespace, name)))
    },
  })
  controller.enqueue(key)
  return controller
}
