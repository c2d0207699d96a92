/**
 * Detects CloudStack's own operations on a cluster, such as scaling or upgrading. Kobe cannot lock them out, so it
 * checks for them before it stops a VM.
 */
import { ProviderError } from '../provider.ts'
import type { CloudStackClient } from './client.ts'
import { absentOn, NOT_ALLOWED } from './errors.ts'
import { isCloudManaged } from './inventory.ts'
import { pendingJobId } from './jobs.ts'
import { ASYNC_JOBS, CLUSTERS, type KubernetesCluster } from './responses.ts'

/** The cluster states in which CloudStack runs no operation. Alert and Recovering count, because any stopped VM causes them. */
const IDLE_STATES = ['Running', 'Alert', 'Recovering', 'Stopped']
const FINAL_STATES = ['Error', 'Destroyed']
/**
 * How long a job may be assumed to be queued. An older job has started, and the cluster's state would show it if it
 * were for this cluster.
 */
const QUEUED_MS = 300_000

/**
 * Checks that CloudStack is not working on the cluster itself.
 * @throws ProviderError with `code` while such an operation runs, and with the code Conflict while one may be queued
 */
export async function requireNoRival(
  cloud: CloudStackClient,
  cluster: KubernetesCluster,
  code: 'Refused' | 'Conflict',
): Promise<void> {
  const giveWay = (what: string) => `cluster ${cluster.name} ${what} in CloudStack: try again when that is over`
  if (isCloudManaged(cluster) && !IDLE_STATES.includes(cluster.state))
    throw new ProviderError(code, giveWay(`is ${cluster.state}`))
  const job = await queuedJob(cloud, cluster)
  if (job !== undefined) throw new ProviderError('Conflict', giveWay(`may be the subject of the queued job ${job}`))
}

/**
 * Returns the ID of a pending job that may be for this cluster. A cluster's listing never names its job, and most
 * CloudStack releases do not name a job's cluster. So each busy cluster is assumed to explain one such job, and any
 * further job may be for this cluster. Returns undefined if the account's role does not allow listing jobs.
 */
export async function queuedJob(cloud: CloudStackClient, { id }: KubernetesCluster): Promise<string | undefined> {
  const listed = await cloud
    .list(ASYNC_JOBS, { listall: true, keyword: 'KubernetesCluster' })
    .catch(absentOn(...NOT_ALLOWED))
  const pending = listed?.filter(pendingJobId) ?? []
  const own = pending.find(({ jobinstanceid }) => jobinstanceid === id)
  if (own !== undefined) return own.jobid
  const unassigned = pending.filter(({ jobinstanceid }) => jobinstanceid === undefined)
  const since = cloud.deps.clock.now() - QUEUED_MS
  const newest = unassigned.findLast(({ created = '' }) => !(Date.parse(created) < since))
  if (newest === undefined) return undefined
  const clusters = await cloud.list(CLUSTERS, cloud.scope)
  const busy = clusters.filter((one) => one.id !== id && ![...IDLE_STATES, ...FINAL_STATES].includes(one.state))
  return unassigned.length > busy.length ? newest.jobid : undefined
}
