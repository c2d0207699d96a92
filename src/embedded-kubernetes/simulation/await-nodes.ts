import type { ManagerDeps } from '../workload-controllers/engine/deps.ts'
import { isWorking } from './kubelet/plan-node.ts'
import type { NodeSpec } from './node-spec.ts'

const POLL_MS = 20
/** The longest wait for the nodes. It is limited because a node may have been powered off, and workloads must still start. */
const MAX_WAIT_MS = 5_000

/** Waits until pods can be scheduled on all the given nodes, but no longer than `MAX_WAIT_MS`. */
export async function awaitNodes(
  { caches, clock }: ManagerDeps,
  specs: readonly NodeSpec[],
  signal: AbortSignal,
): Promise<void> {
  const takesPods = ({ name }: NodeSpec): boolean => {
    const node = caches.nodes.get(undefined, name)
    return (
      node !== undefined &&
      isWorking(node) &&
      !node.spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/not-ready')
    )
  }
  const deadline = clock.monotonic() + MAX_WAIT_MS
  while (!specs.every(takesPods) && clock.monotonic() < deadline && !signal.aborted) await clock.after(POLL_MS)
}
