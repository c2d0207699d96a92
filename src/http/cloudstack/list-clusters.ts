import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { stateOf } from '../../core/nodes/state/held-cluster.ts'
import { visibleClusters } from '../clusters/find-cluster.ts'
import { CLUSTER_TYPE, clusterResponse } from './cluster-response.ts'
import { CLUSTER_ID, type Command, clusterOf } from './command.ts'
import { invalidParameter } from './errors.ts'
import type { CommandParameters } from './parameters.ts'

const MAX_PAGE_SIZE = 500
const IMPLIED = { type: 'boolean', description: 'Implied: every cluster that you may view is listed.' } as const

export const listKubernetesClusters: Command = {
  description: 'Lists managed clusters.',
  isAsync: false,
  params: {
    id: { ...CLUSTER_ID, required: false },
    name: { type: 'string', description: 'Exact name.' },
    keyword: { type: 'string', description: 'Part of the name.' },
    state: { type: 'string', description: 'State, such as Running.' },
    clustertype: { type: 'string', description: `Every cluster is ${CLUSTER_TYPE}.` },
    page: { type: 'integer', description: 'Page number, from 1.' },
    pagesize: { type: 'integer', description: `At most ${MAX_PAGE_SIZE}.` },
    listall: IMPLIED,
    isrecursive: IMPLIED,
  },
  async run(call) {
    const { services, principal, params } = call
    const all = params.text('id') === undefined ? visibleClusters(services, principal) : [await clusterOf(call)]
    const found = all.filter((cluster) => matches(cluster, params))
    const page = pageOf(found, params).map(async (one) => clusterResponse(one, await services.deps.insight.nodes(one)))
    return page.length === 0 ? {} : { count: found.length, kubernetescluster: await Promise.all(page) }
  },
}

function matches(cluster: ManagedCluster, params: CommandParameters): boolean {
  const { name } = cluster.metadata
  const exact = Object.entries({ name, state: stateOf(cluster), clustertype: CLUSTER_TYPE })
  return (
    name.includes(params.text('keyword')?.toLowerCase() ?? '') &&
    exact.every(([filter, value]) => (params.text(filter) ?? value).toLowerCase() === value.toLowerCase())
  )
}

function pageOf<T>(items: readonly T[], params: CommandParameters): T[] {
  if ((params.text('page') === undefined) !== (params.text('pagesize') === undefined))
    throw invalidParameter('page, pagesize', 'give both or neither')
  const [page = 1, size = MAX_PAGE_SIZE] = [params.count('page'), params.count('pagesize')]
  if (size > MAX_PAGE_SIZE) throw invalidParameter('pagesize', `must be at most ${MAX_PAGE_SIZE}`)
  return items.slice((page - 1) * size, page * size)
}
