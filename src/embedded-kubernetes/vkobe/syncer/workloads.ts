/** The part of the syncer that runs the guest's pods. */

import { NODES, type Node } from '../../../api/builtin/node.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../api/builtin/policy.ts'
import { planBudget } from '../../../core/sync/plan-budget.ts'
import { nodeOf, planNode } from '../../../core/sync/plan-node.ts'
import { createEventController } from './events.ts'
import type { Frame, Part } from './frame.ts'
import { createPairController, type PairSpec } from './pair-controller.ts'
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

/** Shows the host's nodes in the guest. */
function nodeSync({ guest, settings, place }: Frame): PairSpec<Node> {
  const pods = guest.cache(PODS)
  pods.addIndex('node', nodeOf)
  return {
    type: NODES,
    plan: (pair, { name }) =>
      planNode({ ...pair, settings, place, hasPods: () => pods.byIndex('node', name).length > 0 }),
    sources: (controller) => [
      pods.on(({ type, object, old }) => {
        const [before] = nodeOf(old)
        const [after] = type === 'DELETED' ? [] : nodeOf(object)
        if (before !== after) controller.enqueue(before ?? after ?? '')
      }),
    ],
  }
}
