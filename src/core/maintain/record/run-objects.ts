/**
 * Builds the ManagedCluster and the NodeOperation through which a command-line run uses the operator's rollout planner.
 * Neither is created as an object in the cluster's API.
 */

import type { Draft } from '../../../api/resource.ts'
import { withManagedClusterDefaults, withNodeOperationDefaults } from '../../../api/v1alpha1/defaults.ts'
import type { NodeHealthCheck } from '../../../api/v1alpha1/health-check.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster, ManagedClusterSpec } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { COMMAND_PROVIDER, MAINTAINED_CLUSTER } from '../../nodes/state/command.ts'
import type { RunOptions, RunRecord } from './record.ts'
import { roomOf } from './record.ts'

export const NODE_GROUPS = [
  { name: 'control', type: 'control' },
  { name: 'workers', type: 'worker' },
] as const

export function renderCluster(options: RunOptions, healthChecks: NodeHealthCheck[] = []): Draft<ManagedCluster> {
  const {
    nodeTimeout,
    drainTimeout: timeout,
    loadBalancerDelay,
    force,
    allowUnreadyWorkers,
    soak,
    jobTimeout,
  } = options
  return withManagedClusterDefaults({
    metadata: MAINTAINED_CLUSTER,
    spec: {
      connection: { inCluster: true },
      provider: { type: COMMAND_PROVIDER as ManagedClusterSpec['provider']['type'] },
      nodeGroups: [...NODE_GROUPS],
      nodeTimeout,
      healthChecks,
      drain: omitUndefined<Partial<ManagedClusterSpec['drain']>>({
        timeout,
        loadBalancerDelay,
        force,
        makeRoom: roomOf(options),
        waitCompleted: jobTimeout === undefined ? undefined : { timeout: jobTimeout },
      }),
      pace: { canary: 'One', ...(soak !== undefined && { soakTime: soak }) },
      ...(allowUnreadyWorkers && { repair: { unreadyWorkers: 'CountInGroup' } }),
    },
  })
}

type Request = Partial<
  Pick<NodeOperationSpec, 'restart' | 'nodes' | 'maxUnavailable' | 'allowLastWorker' | 'orderBy' | 'overrides'>
>

/**
 * Returns the fields of the NodeOperation's spec that come from the run's options. No selector is needed, because the
 * provider reports which nodes were chosen. `nodes` is still passed, so that a NotReady node that the user has named
 * counts as dead.
 */
export function requestOf({
  id,
  selection,
  options: { maxUnavailable, allowLastWorker, orderBy, overrides },
}: RunRecord): Request {
  return omitUndefined({
    restart: { when: 'Always', id },
    nodes: selection.selector?.names,
    maxUnavailable,
    allowLastWorker,
    orderBy,
    overrides,
  })
}

/** The Events on the nodes quote this annotation. */
function annotationsOf({ parts, options: { reason } }: RunRecord): Record<string, string> {
  const user = parts?.at(-1)?.user
  return user === undefined ? {} : { [Annotation.requestedBy]: reason === undefined ? user : `${user} (${reason})` }
}

export const renderOperation = (record: RunRecord): Draft<NodeOperation> =>
  withNodeOperationDefaults({
    metadata: { namespace: MAINTAINED_CLUSTER.namespace, name: record.id, annotations: annotationsOf(record) },
    spec: { type: 'Rollout', strategy: 'Restart', clusterRef: { name: MAINTAINED_CLUSTER.name }, ...requestOf(record) },
  })
