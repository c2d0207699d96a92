/** Records an Event on each HorizontalPodAutoscaler to say that it has no effect, because simulated pods have no metrics. */

import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import { NOTHING } from '../../workload-controllers/engine/plan.ts'
import {
  createPlannedController,
  type ManagedController,
} from '../../workload-controllers/engine/planned-controller.ts'

const message =
  'this cluster has simulated nodes and no metrics, so the autoscaler never changes the number of replicas'

export function createAutoscalerController(deps: ManagerDeps): ManagedController {
  return createPlannedController(deps, {
    name: 'autoscaler',
    component: 'horizontal-pod-autoscaler',
    subjects: deps.caches.autoscalers,
    observe: (autoscaler) => autoscaler,
    plan: () => ({ ...NOTHING, notes: [{ type: 'Warning', reason: 'NotSimulated', message }] }),
  })
}
