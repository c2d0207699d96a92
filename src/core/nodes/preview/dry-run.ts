/** Builds the planner's input for an operation that does not exist yet, so that previews can use the same rules as a real operation. */
import type { StoredMeta } from '../../../api/resource.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { withNodeOperationDefaults } from '../../../api/v1alpha1/defaults.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { wantedNow } from '../cluster/claim-cluster.ts'
import { healthAtStart } from '../limits/foreseen-health.ts'
import type { NodesObserved } from '../model.ts'
import { stateOf } from '../state/held-cluster.ts'
import { type RunFacts, runFacts } from '../state/run-facts.ts'
import type { OperationOptions } from '../targets/rotate-request.ts'

export function dryRun(observed: Omit<NodesObserved, 'operation'>, options: OperationOptions, now: number): RunFacts {
  const { cluster } = observed
  const metadata = { name: '', uid: '' }
  const { name, namespace } = cluster.metadata
  const operation = withNodeOperationDefaults({
    metadata: omitUndefined<StoredMeta>({ ...metadata, namespace }),
    spec: { ...options, clusterRef: { name } },
  })
  const asked = { ...observed, health: healthAtStart(observed), operation }
  const lock = {
    ...metadata,
    type: options.type,
    startedAt: formatTimestamp(now),
    from: stateOf(cluster),
    wanted: options.type === 'Rollout' ? wantedNow(asked) : [],
  }
  return runFacts(asked, lock, now)
}
