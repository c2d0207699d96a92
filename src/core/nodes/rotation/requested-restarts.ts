/** Finds the nodes that request a restart, and decides which of them `policy.restarts` restarts automatically. */
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { MAX_SELECTED_NAMES } from '../../../api/v1alpha1/node-group.ts'
import type { ClusterNode } from '../model.ts'
import { named } from '../state/problem.ts'
import { requestedRestart } from '../state/restart.ts'
import type { OperationOptions } from '../targets/rotate-request.ts'
import type { RotationObserved } from './model.ts'

/**
 * The minimum time between two automatic restarts of a node, except for those requested through Kobe's own annotation.
 * A request that a restart does not clear would otherwise restart its node for as long as the maintenance window is
 * open. The time is less than a day, so that the next daily window is not missed.
 */
const REST_HOURS = 20
const REST_MS = REST_HOURS * 3_600_000

export const restartsAutomatically = ({ spec }: ManagedCluster): boolean => spec.policy.restarts?.enabled === true

function signalsOf({ spec }: ManagedCluster) {
  const { enabled: _switch, ...signals } = spec.policy.restarts ?? {}
  return signals
}

const requesting = ({ cluster, members }: RotationObserved): ClusterNode[] =>
  members.filter((member) => member.node !== undefined && requestedRestart(member, signalsOf(cluster)) !== undefined)

/**
 * Returns true if the node was restarted automatically within the last `REST_HOURS`, which the time in its restart ID
 * shows. A request through Kobe's own annotation is exempt: a restart removes that annotation, so it is always a new
 * request.
 */
function isResting({ node }: ClusterNode, now: number): boolean {
  const { [Annotation.restartId]: id = '', [Annotation.restartRequired]: request = 'false' } = node?.annotations ?? {}
  const seconds = /^auto-(\d+)$/.exec(id)?.[1]
  return request === 'false' && seconds !== undefined && now < Number(seconds) * 1_000 + REST_MS
}

export const dueRestarts = (observed: RotationObserved, now: number): ClusterNode[] =>
  restartsAutomatically(observed.cluster) ? requesting(observed).filter((member) => !isResting(member, now)) : []

/**
 * Returns the options of the operation that restarts the due nodes. Nodes beyond the size limit of a selector are left
 * to the next operation.
 */
export const restartOptions = (
  cluster: ManagedCluster,
  due: readonly ClusterNode[],
  now: number,
): OperationOptions => ({
  type: 'Rollout',
  strategy: 'Restart',
  selector: { names: due.slice(0, MAX_SELECTED_NAMES).map(({ name }) => name) },
  restart: { ...signalsOf(cluster), when: 'Required', id: `auto-${Math.floor(now / 1_000)}` },
})

/** Returns status remarks about restarts while none is due. */
export function restartRemarks(observed: RotationObserved): string[] {
  const remark = (members: readonly ClusterNode[], text: string): string[] =>
    members.length === 0 ? [] : [`${text}: ${named(members)}`]
  const asking = requesting(observed)
  if (!restartsAutomatically(observed.cluster))
    return remark(asking, 'policy.restarts is off, so these requests for a restart wait for you')
  const silent = observed.members.filter(({ machine }) => machine?.restartUnknown !== undefined)
  return [
    ...remark(asking, `still requesting a restart after one, and restarted at most every ${REST_HOURS} hours`),
    ...remark(silent, `unknown whether a restart is required (${silent[0]?.machine?.restartUnknown})`),
  ]
}
