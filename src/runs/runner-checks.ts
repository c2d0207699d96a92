/** Lets the health monitor run the `--healthy-if` and `--next-if` commands of a run. */

import type { Node } from '../api/builtin/node.ts'
import type { AsyncCheck } from '../controllers/cluster/health/check.ts'
import { describeEnding, type RunCheck } from '../core/maintain/checks.ts'
import type { CommandOutcome } from '../core/maintain/record.ts'

export interface RunnerChecks {
  readonly all: readonly RunCheck[]
  /** The time limit for each execution of a check. */
  readonly timeoutMs: number
  /** Runs the check once, for the cluster or for one node. It must not reject. */
  run(check: RunCheck, node: Node | undefined, signal: AbortSignal): Promise<CommandOutcome>
}

export const checkRunner =
  ({ all, run }: RunnerChecks): AsyncCheck =>
  async ({ name }, { session }, { node: nodeName, signal }) => {
    const check = all.find((one) => one.name === name)
    const node = nodeName === undefined ? undefined : session?.nodes.get(undefined, nodeName)
    if (check === undefined || (nodeName !== undefined && node === undefined)) return 'its Node cannot be read'
    const outcome = await run(check, node, signal)
    return outcome === 0 ? undefined : describeEnding(outcome)
  }
