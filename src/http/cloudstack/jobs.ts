/**
 * Implements CloudStack's async jobs without any storage of their own, so that every replica can report on them, even
 * after a restart. A job's ID is the UID of its NodeOperation. A command that finishes within its request has no
 * NodeOperation, and gets an ID that is derived from the cluster and the type of operation.
 */
import { hash } from 'node:crypto'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { OPERATION_TYPES, type OperationType } from '../../api/v1alpha1/node-phases.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { visibleClusters } from '../clusters/find-cluster.ts'
import { clusterResponse, timeOf } from './cluster-response.ts'
import type { Call, Command } from './command.ts'
import { INTERNAL_ERROR, invalidParameter } from './errors.ts'

const PENDING = { jobstatus: 0, jobresultcode: 0 }
const VERBS: Partial<Record<OperationType, string>> = { Rollout: 'Update', Destroy: 'Delete' }

export function completedJob({ metadata }: ManagedCluster, type: OperationType): { readonly jobid: string } {
  const hex = hash('sha256', `${metadata.uid} ${type}`)
  return { jobid: hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5') }
}

export const queryAsyncJobResult: Command = {
  description: 'Returns the status of an async job, and its result once it has ended.',
  isAsync: false,
  params: { jobid: { type: 'uuid', description: 'ID of the job.', required: true } },
  async run(call) {
    const jobid = call.params.text('jobid')?.toLowerCase()
    const job = await findJob(call, jobid)
    if (job === undefined || !mayOnCluster(call.principal.rule, 'view', job.clusterName))
      throw invalidParameter(
        'jobid',
        'no such job is visible to you; the last ten of each cluster are kept',
        job !== undefined,
      )
    const cluster = await call.services.clusters.read(job.clusterName)
    return {
      jobid,
      cmd: `org.apache.cloudstack.api.command.user.kubernetes.cluster.${VERBS[job.type] ?? job.type}KubernetesClusterCmd`,
      jobinstancetype: 'KubernetesCluster',
      jobinstanceid: cluster?.metadata.uid,
      jobprocstatus: job.operation?.status?.counts?.done ?? 0,
      created: timeOf(job.operation?.metadata.creationTimestamp),
      ...(isPending(job, cluster) ? PENDING : await resultOf(call, job, cluster)),
    }
  },
}

interface Job {
  readonly clusterName: string
  readonly type: OperationType
  readonly operation?: NodeOperation
}

async function findJob({ services, principal }: Call, jobid: string | undefined): Promise<Job | undefined> {
  const among = (operations: readonly NodeOperation[]): Job | undefined => {
    const operation = operations.find(({ metadata }) => metadata.uid === jobid)
    return operation && { operation, clusterName: operation.spec.clusterRef.name, type: operation.spec.type }
  }
  const cached = among(services.operations.list())
  if (cached !== undefined) return cached
  for (const cluster of visibleClusters(services, principal)) {
    const type = OPERATION_TYPES.find((one) => completedJob(cluster, one).jobid === jobid)
    if (type !== undefined) return { clusterName: cluster.metadata.name, type }
  }
  // The NodeOperation may be missing from the cache because another replica has just created it, so ask the API server.
  const { client, namespace } = services.deps
  return among((await client.list(NODE_OPERATIONS, { namespace })).items)
}

/**
 * Reports whether a job is still pending. A finished operation counts as pending until it has released the cluster's
 * lock, so that the client's next command is not refused.
 */
const isPending = ({ operation }: Job, cluster: ManagedCluster | undefined): boolean =>
  operation !== undefined && (!hasEnded(operation) || (cluster && lockOf(cluster))?.uid === operation.metadata.uid)

async function resultOf({ services }: Call, { operation, type }: Job, cluster: ManagedCluster | undefined) {
  const { phase = 'Succeeded', message = '', finishedAt } = operation?.status ?? {}
  const ended = { completed: timeOf(finishedAt), jobresulttype: 'object' }
  if (phase !== 'Succeeded') {
    const jobresult = { ...INTERNAL_ERROR, errortext: `${phase}: ${message}` }
    return { ...ended, jobstatus: 2, jobresultcode: jobresult.errorcode, jobresult }
  }
  const succeeded = { ...ended, jobstatus: 1, jobresultcode: 0 }
  if (cluster === undefined || type === 'Stop') return { ...succeeded, jobresult: { success: true } }
  // After an operation the machines are read afresh, because a replica that did not run it may have cached their earlier state.
  const rows = await services.deps.insight.nodes(cluster, { fresh: operation !== undefined })
  return { ...succeeded, jobresult: { kubernetescluster: clusterResponse(cluster, rows) } }
}
