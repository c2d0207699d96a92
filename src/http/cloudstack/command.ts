import type { FastifyRequest } from 'fastify'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { Principal } from '../../core/access/principal.ts'
import type { ClusterServices } from '../clusters/cluster-services.ts'
import { visibleClusters } from '../clusters/find-cluster.ts'
import { invalidParameter } from './errors.ts'
import type { CommandParameters, ParameterSpec, ParameterSpecs } from './parameters.ts'

/** One authenticated call of a CloudStack command. */
export interface Call {
  readonly services: ClusterServices
  readonly request: FastifyRequest
  readonly principal: Principal
  readonly params: CommandParameters
}

export interface Command {
  readonly description: string
  /** Whether the command responds with a `jobid`. */
  readonly isAsync: boolean
  readonly params: ParameterSpecs
  /** Runs the command and returns the object that goes inside `<command>response`. @throws ApiError if the command is refused. */
  run(call: Call): Promise<object> | object
}

export const CLUSTER_ID: ParameterSpec = { type: 'uuid', description: 'UID or name of the cluster.', required: true }

/**
 * Returns the cluster whose UID or name is the `id` parameter. It is read from the API server, not the cache, because
 * the caller's last change may have gone through another replica.
 */
export async function clusterOf({ services, principal, params }: Call): Promise<ManagedCluster> {
  const id = params.text('id')?.toLowerCase()
  const visible = visibleClusters(services, principal).map(({ metadata }) => metadata)
  const known = visible.find(({ uid }) => uid === id) ?? visible.find(({ name }) => name === id)
  const cluster = known && (await services.clusters.read(known.name))
  if (cluster !== undefined && cluster.metadata.uid === known?.uid) return cluster
  const hidden = services.clusters.list().some(({ metadata }) => metadata.uid === id || metadata.name === id)
  throw invalidParameter('id', 'no such cluster is visible to you; see listKubernetesClusters', hidden && !known)
}
