/** The part of the syncer that runs the guest's pods. */
import { DISRUPTION_BUDGETS } from '../../../api/builtin/policy.ts'
import { planBudget } from '../../../core/sync/plan-budget.ts'
import { createEventController } from './events.ts'
import type { Frame, Part } from './frame.ts'
import { nodeSync } from './nodes.ts'
import { createPairController } from './pair-controller.ts'
import { podSync, referenceSync } from './pods.ts'
import { claimSync, storageClassSync } from './storage.ts'

export const createWorkloads = (frame: Frame): Part => ({
  controllers: [
    createPairController(frame, nodeSync(frame)),
    createPairController(frame, podSync(frame)),
    createPairController(frame, referenceSync(frame, 'configMaps')),
    createPairController(frame, referenceSync(frame, 'secrets')),
    createPairController(frame, storageClassSync(frame)),
    createPairController(frame, claimSync(frame)),
    createPairController(frame, { type: DISRUPTION_BUDGETS, plan: (pair) => planBudget(pair, frame.place) }),
    createEventController(frame),
  ],
})
