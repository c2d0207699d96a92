/** Records an Event on each rotate or freeze ConfigMap that no ManagedCluster will act on. */

import { ignoredTrigger } from '../../core/nodes/rotation/plan-triggers.ts'
import type { Controller } from '../../kube/controller/controller.ts'
import { createController } from '../../kube/controller/controller.ts'
import type { ControllerDeps } from '../deps.ts'
import { createNotePublisher } from '../note-publisher.ts'

export function createIgnoredTriggerController(deps: ControllerDeps): Controller {
  const notes = createNotePublisher(deps.recorder, deps.log)
  return createController(deps, {
    name: 'trigger',
    concurrency: 1,
    subjects: deps.caches.triggers,
    reconcile(trigger) {
      notes.publish(trigger, ignoredTrigger(trigger, deps.caches.clusters.list()), () => trigger)
    },
    forget: notes.forget,
  })
}
