/** Shows the host's nodes in the guest. */
import { NODES, type Node } from '../../../api/builtin/node.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { nodeOf, planNode } from '../../../core/sync/plan-node.ts'
import type { Frame } from './frame.ts'
import type { PairSpec } from './pair-controller.ts'

export function nodeSync({ guest, settings, place }: Frame): PairSpec<Node> {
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
