/** Defines the path parameter, tag and errors that all routes under `/v1/clusters/{name}` share. */

import { type Static, Type } from '@sinclair/typebox'
import { text } from '../../api/field.ts'
import { routeSchemas } from '../server/openapi.ts'

export const ClusterParams = Type.Object({ name: text('Name of the cluster.') })
export type ClusterParams = Static<typeof ClusterParams>

export const clusterRoute = routeSchemas({
  tags: ['clusters'],
  params: ClusterParams,
  errors: ['cluster_not_found', 'rate_limited', 'kubernetes_unavailable'],
})
