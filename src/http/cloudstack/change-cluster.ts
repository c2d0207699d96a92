/**
 * Implements the CloudStack commands that change a cluster. They only translate parameters, and use the same permission
 * checks, validation and writes as the `/v1` routes.
 */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { SettingsChanges } from '../../core/nodes/state/cluster-insight.ts'
import { lockOf, stateOf } from '../../core/nodes/state/held-cluster.ts'
import { requireVerbs, verbsFor } from '../auth/cluster-access.ts'
import { cancelAsCaller, startAsCaller, storeAsCaller } from '../clusters/caller-actions.ts'
import { visibleOperation } from '../clusters/find-cluster.ts'
import { requireFree } from '../clusters/refusals.ts'
import { parseOperationRequest } from '../operations/operation-request.ts'
import type { CreateOperationBody } from '../operations/operation-schema.ts'
import { type Call, CLUSTER_ID, type Command, clusterOf } from './command.ts'
import { invalidParameter } from './errors.ts'
import { completedJob } from './jobs.ts'
import { blame, settingsOf } from './node-settings.ts'
import { parseList } from './parameters.ts'

type OperationFields = Omit<CreateOperationBody, 'cluster'>

/**
 * Starts an operation and returns its UID as the CloudStack job ID. If the operation is refused as invalid, the error
 * names `parameter` as the cause.
 */
async function startJob(call: Call, { metadata }: ManagedCluster, fields: OperationFields, parameter: string) {
  try {
    const asked = parseOperationRequest(call.principal, { ...fields, cluster: metadata.name }, undefined)
    return {
      jobid: (await startAsCaller(call.services, call.request, { ...asked, through: 'cloudstack' })).metadata.uid,
    }
  } catch (error) {
    throw blame(error, parameter)
  }
}

async function store({ services, request }: Call, cluster: ManagedCluster, settings: SettingsChanges) {
  try {
    return completedJob(await storeAsCaller(services, request, cluster, settings), 'Rollout')
  } catch (error) {
    throw blame(error, 'id')
  }
}

/** Returns the fields of a Rollout operation. As in CloudStack, the rollout may restart a cluster's only worker. */
const rollout = (settings: SettingsChanges | undefined, maxUnavailable = 1) =>
  omitUndefined<OperationFields>({ type: 'Rollout', settings, maxUnavailable, allowLastWorker: true })

async function cancel({ services, request, principal }: Call, cluster: ManagedCluster) {
  const lock = lockOf(cluster)
  if (lock?.type !== 'Rollout')
    throw invalidParameter('cancelrollout', `no rollout is in progress; the cluster is ${stateOf(cluster)}`)
  await cancelAsCaller(services, request, await visibleOperation(services, principal, lock.name))
  return completedJob(cluster, 'Rollout')
}

const perType = (what: string) =>
  ({ type: 'map', description: `Entries of node (control, worker, etcd) and ${what}.` }) as const

export const updateKubernetesCluster: Command = {
  description: 'Stores the settings of each node type, rolls them out, or cancels a rollout.',
  isAsync: true,
  params: {
    id: CLUSTER_ID,
    nodeofferings: perType('offering'),
    noderootdisksizes: perType('size, in GB'),
    nodeaffinitygroups: perType('affinitygroup, a comma-separated list'),
    rollout: { type: 'boolean', description: 'Also restart the nodes that differ. Default false.' },
    maxunavailable: { type: 'integer', description: 'Workers restarted at a time, with rollout=true. Default 1.' },
    cancelrollout: { type: 'boolean', description: 'Stop the rollout after its current batch.' },
  },
  async run(call) {
    const { params } = call
    const cluster = await clusterOf(call)
    const settings = settingsOf(params, cluster)
    const isRollout = params.flag('rollout')
    const maxUnavailable = params.count('maxunavailable')
    if (maxUnavailable !== undefined && !isRollout) throw invalidParameter('maxunavailable', 'needs rollout=true')
    if (params.flag('cancelrollout')) {
      if (isRollout || settings) throw invalidParameter('cancelrollout', 'cannot be combined with rollout or settings')
      return await cancel(call, cluster)
    }
    if (isRollout) return await startJob(call, cluster, rollout(settings, maxUnavailable), 'rollout')
    if (settings !== undefined) return await store(call, cluster, settings)
    throw invalidParameter('nodeofferings, noderootdisksizes, nodeaffinitygroups, rollout, cancelrollout', 'give one')
  },
}

export const scaleKubernetesCluster: Command = {
  description: 'Changes the number of workers, removes given workers, or rolls out offerings.',
  isAsync: true,
  params: {
    id: CLUSTER_ID,
    size: { type: 'integer', description: 'Number of workers.' },
    nodeids: { type: 'list', description: 'IDs or names of the workers to remove.' },
    group: { type: 'string', description: 'The worker group that size is for, if there are several.' },
    serviceofferingid: { type: 'uuid', description: 'Offering for all node types.' },
    nodeofferings: perType('offering'),
  },
  async run(call) {
    const { params } = call
    const cluster = await clusterOf(call)
    const settings = settingsOf(params, cluster)
    const size = params.count('size')
    const ids = params.text('nodeids')
    if ([settings, size, ids].filter((given) => given !== undefined).length !== 1)
      throw invalidParameter('size, nodeids, nodeofferings or serviceofferingid', 'give exactly one')
    const group = params.text('group')
    if (group !== undefined && size === undefined) throw invalidParameter('group', 'needs size')
    if (settings !== undefined) return await startJob(call, cluster, rollout(settings), 'nodeofferings')
    const nodes = ids === undefined ? undefined : parseList(ids)
    const fields = omitUndefined<OperationFields>({ type: 'Scale', size, nodes, group })
    return await startJob(call, cluster, fields, nodes ? 'nodeids' : 'size')
  },
}

export const upgradeKubernetesCluster: Command = {
  description: 'Upgrades the nodes one at a time, or resumes a failed upgrade.',
  isAsync: true,
  params: {
    id: CLUSTER_ID,
    kubernetesversionid: { type: 'string', description: 'The version itself, such as 1.34.2.', required: true },
  },
  async run(call) {
    const version = call.params.text('kubernetesversionid') ?? ''
    // Both `allow` flags are set because CloudStack also upgrades clusters that have a single control-plane node or a single worker.
    const fields = {
      type: 'Upgrade',
      version,
      maxUnavailable: 1,
      allowLastWorker: true,
      allowApiDowntime: true,
    } as const
    return await startJob(call, await clusterOf(call), fields, 'kubernetesversionid')
  },
}

const powerCommand = (type: 'Start' | 'Stop', goal: 'Running' | 'Stopped'): Command => ({
  description: `${type}s all machines. Succeeds at once if the cluster is ${goal}.`,
  isAsync: true,
  params: { id: CLUSTER_ID },
  async run(call) {
    const cluster = await clusterOf(call)
    if (stateOf(cluster) !== goal) return await startJob(call, cluster, { type }, 'id')
    requireVerbs(call.principal, cluster.metadata.name, ...verbsFor(type))
    requireFree(call.services, cluster)
    return completedJob(cluster, type)
  },
})

export const startKubernetesCluster = powerCommand('Start', 'Running')
export const stopKubernetesCluster = powerCommand('Stop', 'Stopped')
