/** Lists the CloudStack commands that `/client/api` serves. */
import {
  scaleKubernetesCluster,
  startKubernetesCluster,
  stopKubernetesCluster,
  updateKubernetesCluster,
  upgradeKubernetesCluster,
} from './change-cluster.ts'
import type { Command } from './command.ts'
import { invalidParameter } from './errors.ts'
import { queryAsyncJobResult } from './jobs.ts'
import { listKubernetesClusters } from './list-clusters.ts'

const listApis: Command = {
  description: 'Lists the commands and their parameters.',
  isAsync: false,
  params: {
    name: { type: 'string', description: 'Only this command.' },
    listall: { type: 'boolean', description: 'Implied.' },
  },
  run({ params }) {
    const api = [...COMMANDS].filter(([name]) => (params.text('name') ?? name) === name).map(describe)
    if (api.length === 0) throw invalidParameter('name', 'there is no such command')
    return { count: api.length, api }
  },
}

export const COMMANDS: ReadonlyMap<string, Command> = new Map(
  Object.entries({
    listApis,
    listKubernetesClusters,
    queryAsyncJobResult,
    scaleKubernetesCluster,
    startKubernetesCluster,
    stopKubernetesCluster,
    updateKubernetesCluster,
    upgradeKubernetesCluster,
  }),
)

function describe([name, { description, isAsync, params }]: readonly [string, Command]) {
  return {
    name,
    description,
    isasync: isAsync,
    params: Object.entries(params).map(([parameter, spec]) => ({ name: parameter, required: false, ...spec })),
    response: isAsync ? [{ name: 'jobid', type: 'string', description: 'For queryAsyncJobResult.' }] : [],
  }
}
