import { NODES, type Node } from '../../../../api/builtin/node.ts'
import { hasReadyCondition } from '../../../../api/node-facts.ts'
import { DONE, waiting } from '../step-result.ts'
import { because } from '../workload-trouble.ts'
import type { Gate } from './gate.ts'

/** Passes when at least `count` nodes are Ready. */
export const nodesReady: Gate = async ({ client }, { count = 1 }) => {
  const { items } = await client.list(NODES)
  const ready = items.filter(hasReadyCondition).length
  return ready >= count
    ? DONE
    : waiting(because(`${ready} of ${count} nodes Ready`, items.map(nodeTrouble).find(Boolean)))
}

function nodeTrouble({ metadata, status }: Node): string | undefined {
  const unready = status?.conditions?.find((condition) => condition.type === 'Ready' && condition.status !== 'True')
  return unready?.message && `node ${metadata.name}: ${unready.message}`
}
