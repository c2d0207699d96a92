/** Records an Event on each trigger that no cluster will act on. */
import { ignoredTrigger } from '../../core/nodes/rotation/plan-triggers.ts'
import { type Controller, createController } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { withSources } from '../../kube/controller/with-sources.ts'
import { splitKey } from '../../kube/object-key.ts'
import type { NodeDeps } from '../cluster/deps.ts'
import { createNotePublisher } from '../note-publisher.ts'

export function createIgnoredTriggerController({ caches, clock, log, metrics, recorder }: NodeDeps): Controller {
  const notes = createNotePublisher(recorder, log)
  const controller = createController({
    name: 'trigger',
    concurrency: 1,
    clock,
    log,
    metrics: metrics('trigger'),
    async reconcile(key) {
      const { namespace, name } = splitKey(key)
      const trigger = caches.triggers.get(namespace, name)
      if (trigger === undefined) notes.forget(key)
      else notes.publish(trigger, ignoredTrigger(trigger, caches.clusters.list()), () => trigger)
      return {}
    },
  })
  return withSources(controller, () => [enqueueOnChange(caches.triggers, controller)])
}
