/** What the schemas of the routes under `/v1/clusters/{name}` share. */
import { type Static, Type } from '@sinclair/typebox'
import { BEARER } from '../server/openapi.ts'

export const ClusterParams = Type.Object({ name: Type.String({ description: 'Name of the cluster.' }) })
export type ClusterParams = Static<typeof ClusterParams>

export const CLUSTER_ROUTE_ERRORS = [
  'unauthorized',
  'cluster_not_found',
  'internal',
  'kubernetes_unavailable',
  'starting',
] as const

export const clusterRoute = (operationId: string, summary: string, description: string) => ({
  tags: ['clusters'],
  operationId,
  summary,
  description,
  security: BEARER,
  params: ClusterParams,
})
