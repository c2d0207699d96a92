/** What a preview expects of the health checks. */
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Note } from '../../plan.ts'
import type { NodesObserved } from '../model.ts'
import { note } from '../run/step.ts'

/** A check that passes now will have passed as often as it has to; Jobs are only made while a run changes nodes. */
export function foreseenHealth({
  cluster,
  health,
}: Pick<NodesObserved, 'cluster' | 'health'>): NodesObserved['health'] {
  const jobs = new Set(cluster.spec.healthChecks.filter(({ type }) => type === 'job').map(({ name }) => name))
  const known = health.map((one) => (one.passes > 0 ? { ...one, passes: Number.MAX_SAFE_INTEGER } : one))
  const foreseen = [...jobs].map((name) => ({ name, passes: Number.MAX_SAFE_INTEGER, message: 'not run yet' }))
  return [...known.filter(({ name }) => !jobs.has(name)), ...foreseen]
}

export const jobCheckNotes = ({ spec }: NodesObserved['cluster']): Note[] =>
  spec.healthChecks
    .filter(({ type }) => type === 'job')
    .map(({ name }) =>
      note(NodeReason.NoData, `health check ${name} is not part of this plan: its Job runs only during the operation`),
    )
