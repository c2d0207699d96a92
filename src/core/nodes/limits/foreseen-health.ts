/** Predicts the results of the health checks for the preview of an operation. */

import type { NodeHealthCheck } from '../../../api/v1alpha1/health-check.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Note } from '../../plan.ts'
import type { NodesObserved } from '../model.ts'
import { isCommandCheck } from '../state/checks.ts'
import { note } from '../state/step.ts'

/**
 * Returns the results that a preview assumes. A check that passes now is assumed to pass as often as required. Job and
 * command checks run only during an operation, and are assumed to pass.
 */
export function foreseenHealth({
  cluster,
  health,
}: Pick<NodesObserved, 'cluster' | 'health'>): NodesObserved['health'] {
  const notRun = new Set(
    cluster.spec.healthChecks.filter((check) => check.type === 'job' || isCommandCheck(check)).map(({ name }) => name),
  )
  const known = health.map((one) => (one.passes > 0 ? { ...one, passes: Number.MAX_SAFE_INTEGER } : one))
  const foreseen = [...notRun].map((name) => ({ name, passes: Number.MAX_SAFE_INTEGER, message: 'not run yet' }))
  return [...known.filter(({ name }) => !notRun.has(name)), ...foreseen]
}

export const jobCheckNotes = ({ spec }: NodesObserved['cluster']): Note[] =>
  spec.healthChecks
    .filter(({ type }) => type === 'job')
    .map(({ name }) =>
      note(NodeReason.NoData, `health check ${name} is not part of this plan: its Job runs only during the operation`),
    )

/**
 * Returns true if a `workloads` check ignores workloads that were unavailable before the operation. By default, a check
 * of the whole cluster does so, because something is nearly always broken in a shared cluster. A check that selects
 * specific workloads does not.
 */
export const toleratesUnavailable = ({ type, workloads = {} }: NodeHealthCheck): boolean =>
  type === 'workloads' &&
  (workloads.tolerateUnavailable ?? (workloads.namespaces ?? workloads.matchLabels) === undefined)

/**
 * Returns the results that the checks are expected to have when an operation begins. A check that tolerates unavailable
 * workloads passes then, even if it fails on the idle cluster.
 */
export function healthAtStart(observed: Pick<NodesObserved, 'cluster' | 'health'>): NodesObserved['health'] {
  const tolerant = observed.cluster.spec.healthChecks.filter(toleratesUnavailable).map(({ name }) => name)
  return foreseenHealth(observed).map((one) =>
    tolerant.includes(one.name) && !one.pending ? { ...one, passes: Number.MAX_SAFE_INTEGER } : one,
  )
}
