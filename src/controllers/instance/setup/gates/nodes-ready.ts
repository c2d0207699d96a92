import { NODES, type Node } from '../../../../api/builtin/node.ts'
import { DONE, waiting } from '../step-result.ts'
import { because } from '../workload-trouble.ts'
import type { Gate } from './gate.ts'

/** Passes when at least `count` nodes are Ready. */
export const nodesReady: Gate = async ({ client }, { count = 1 }) => {
  const { items } = await client.list(NODES)
  const ready = items.filter(isReady).length
  return ready >= count
    ? DONE
    : waiting(because(`${ready} of ${count} nodes Ready`, items.map(nodeTrouble).find(Boolean)))
}

function isReady({ status }: Node): boolean {
  return status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ?? false
}

function nodeTrouble({ metadata, status }: Node): string | undefined {
  const unready = status?.conditions?.find((condition) => condition.type === 'Ready' && condition.status !== 'True')
  return unready?.message && `node ${metadata.name}: ${unready.message}`
}
