import { NODES, type Node } from '../../../../api/builtin/node.ts'
import { hasReadyCondition, isControlNode } from '../../../../api/node-facts.ts'
import { DONE, type StepResult, waiting } from '../step-result.ts'
import { because } from '../workload-trouble.ts'
import type { Gate } from './gate.ts'

/** Passes when at least `count` nodes are Ready. */
export const nodesReady: Gate = async ({ client }, { count = 1 }) =>
  enoughReady((await client.list(NODES)).items, count, 'nodes')

/** Passes when at least `count` nodes without a role of the control plane are Ready. */
export const workersReady: Gate = async ({ client }, { count = 1 }) => {
  const workers = (await client.list(NODES)).items.filter((node) => !isControlNode(node))
  return enoughReady(workers, count, 'workers')
}

function enoughReady(nodes: readonly Node[], count: number, noun: string): StepResult {
  const ready = nodes.filter(hasReadyCondition).length
  return ready >= count
    ? DONE
    : waiting(because(`${ready} of ${count} ${noun} Ready`, nodes.map(nodeTrouble).find(Boolean)))
}

function nodeTrouble({ metadata, status }: Node): string | undefined {
  const unready = status?.conditions?.find((condition) => condition.type === 'Ready' && condition.status !== 'True')
  return unready?.message && `node ${metadata.name}: ${unready.message}`
}
