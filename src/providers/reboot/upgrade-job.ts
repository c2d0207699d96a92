/**
 * The Jobs that upgrade a node: one for each node and target, and one for the cluster-wide step.
 *
 * An upgrade may kill the pod that runs it, so the node's version decides. A Job that ended without that version has failed at once
 * if its container says so, and otherwise when the node is still Ready with its old version after `provider.reboot.timeout`.
 */
import { JOBS, type Job } from '../../api/builtin/batch.ts'
import type { Node } from '../../api/builtin/node.ts'
import { parseDuration } from '../../api/duration.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { MANAGED_BY_SELECTOR } from '../../api/v1alpha1/labels.ts'
import type { RebootSettings } from '../../api/v1alpha1/provider-settings.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isOver, type JobProgress, jobProgress } from '../../core/node-jobs/job-progress.ts'
import { COMPONENT_LABEL, componentLabels, jobName, NODE_ANNOTATION, podsOf } from '../../core/node-jobs/node-pod.ts'
import { renderNodeJob, upgradeSettings } from '../../core/node-jobs/render-job.ts'
import { compareVersions, parseVersion, sameVersion } from '../../core/nodes/state/version.ts'
import { createJob, deleteJob } from '../../kube/jobs.ts'
import { staticPods } from '../kubeadm-health.ts'
import { type ClusterApi, type ClusterTarget, type Machine, ProviderError } from '../provider.ts'

const COMPONENT = 'node-upgrade'
const STEP = `${GROUP}/upgrade-step`
const FROM = `${GROUP}/upgrade-from`
const TO = `${GROUP}/upgrade-to`
const REQUESTER = `${GROUP}/operation-uid`

export interface UpgradeContext {
  readonly api: ClusterApi
  readonly cluster: ClusterTarget
  readonly settings: RebootSettings
  readonly now: number
}

interface Attempt {
  readonly job: Job
  readonly state: 'Active' | 'Done' | 'Failed'
  readonly message: string
  /** Its node is at the target, and it is of no more use. */
  readonly isObsolete?: boolean
}

/** The older of a node's kubelet and API server: a package manager may have upgraded the kubelet alone. */
interface NodeVersion {
  readonly node: Node
  readonly version: string | undefined
  readonly part: 'the kubelet' | 'the API server'
}

function readVersions(api: ClusterApi): (node: Node) => NodeVersion {
  const servers = staticPods(api, 'kube-apiserver')
  return (node) => {
    const kubelet = node.status?.nodeInfo?.kubeletVersion
    const tag = servers.get(node.metadata.name)?.spec?.containers?.[0]?.image?.match(/:([^:@/]+)(@|$)/)?.[1]
    return parseVersion(tag) !== undefined && compareVersions(tag, kubelet) < 0
      ? { node, version: tag, part: 'the API server' }
      : { node, version: kubelet, part: 'the kubelet' }
  }
}

/** The log of a Job that succeeded stays this long. */
const LOG_KEPT_MS = 900_000

/** A Job that its own upgrade killed would set off alerts for nothing. One that failed by itself should, and keeps its log. */
const isObsolete = ({ state, wasKilled = false, endedAt = 0 }: JobProgress, now: number): boolean =>
  state === 'Failed' ? wasKilled : now > endedAt + LOG_KEPT_MS

function attemptOf(context: UpgradeContext, on: NodeVersion, job: Job, progress: JobProgress): Attempt {
  const { state, wasKilled, endedAt = 0 } = progress
  const { [STEP]: step, [TO]: target } = job.metadata.annotations ?? {}
  const message = `the upgrade ${progress.message}`
  if (!isOver(progress)) return { job, state: 'Active', message }
  if (sameVersion(on.version, target))
    return { job, state: 'Done', message, isObsolete: isObsolete(progress, context.now) }
  if (step === 'Cluster') return { job, state: state === 'Succeeded' ? 'Done' : 'Failed', message }
  if (state === 'Failed' && !wasKilled) return { job, state: 'Failed', message }
  return { job, ...awaitVersion(context, on, endedAt, `the upgrade's container ${progress.message}`) }
}

function awaitVersion(
  { settings, now }: UpgradeContext,
  on: NodeVersion,
  since: number,
  end: string,
): Omit<Attempt, 'job'> {
  const mayFollow = !hasReadyCondition(on.node) || now < since + (parseDuration(settings.timeout) ?? 0)
  const message = `${on.part} still reports ${on.version}, and ${end}`
  return { state: mayFollow ? 'Active' : 'Failed', message }
}

async function readAttempts(context: UpgradeContext): Promise<(on: NodeVersion) => Attempt[]> {
  const labelSelector = `${MANAGED_BY_SELECTOR},${COMPONENT_LABEL}=${COMPONENT}`
  const { items } = await context.api.client.list(JOBS, { namespace: context.settings.namespace, labelSelector })
  const byNode = Map.groupBy(items, ({ metadata }) => metadata.annotations?.[NODE_ANNOTATION])
  const pods = podsOf(context.api, COMPONENT)
  return (on) =>
    (byNode.get(on.node.metadata.name) ?? []).map((job) =>
      attemptOf(context, on, job, jobProgress(job, pods, context.now)),
    )
}

/** The failure of an earlier operation is worth another try; that of this one is final. */
const isFinalFailure = ({ cluster }: UpgradeContext, { state, job }: Attempt): boolean =>
  state === 'Failed' && job.metadata.annotations?.[REQUESTER] === (cluster.operationUid ?? '')

type UpgradeState = Pick<Machine, 'kubernetesVersion' | 'activity' | 'failure'>

/** By node name. A machine keeps its old version while a Job is at work, so that it is not uncordoned under that Job. */
export async function observeUpgrades(context: UpgradeContext): Promise<ReadonlyMap<string, UpgradeState>> {
  const states = new Map<string, UpgradeState>()
  if (context.settings.upgrade === undefined) return states
  const attemptsOn = await readAttempts(context)
  for (const on of context.api.nodes.list().map(readVersions(context.api))) {
    const attempts = attemptsOn(on)
    for (const { job, isObsolete } of attempts) if (isObsolete) await deleteJob(context.api.client, job)
    const active = attempts.find(({ state }) => state === 'Active')
    const failed = attempts.find((attempt) => isFinalFailure(context, attempt))
    const state = omitUndefined<UpgradeState>({
      kubernetesVersion: active?.job.metadata.annotations?.[FROM] ?? on.version,
      activity: active?.message,
      failure: failed && { code: 'Refused', message: failed.message },
    })
    states.set(on.node.metadata.name, state)
  }
  return states
}

type UpgradeStep = 'Cluster' | 'Node'

/** Starts the step unless it is done or a Job is at work on the node. Returns whether it is done. */
export async function requestUpgrade(
  context: UpgradeContext,
  node: Node,
  version: string,
  step: UpgradeStep,
): Promise<boolean> {
  const on = readVersions(context.api)(node)
  const job = renderUpgradeJob(context, on, version, step)
  if (job === undefined || sameVersion(on.version, version)) return true
  const attempts = (await readAttempts(context))(on)
  if (attempts.some(({ state }) => state === 'Active')) return false
  const earlier = attempts.find((attempt) => attempt.job.metadata.name === job.metadata.name)
  if (earlier?.state === 'Done') return true
  if (earlier !== undefined && isFinalFailure(context, earlier)) throw new ProviderError('Refused', earlier.message)
  if (earlier !== undefined) await deleteJob(context.api.client, earlier.job)
  await createJob(context.api.client, job)
  return false
}

/** Undefined if the settings have no such step. */
function renderUpgradeJob({ cluster, settings }: UpgradeContext, on: NodeVersion, version: string, step: UpgradeStep) {
  const { upgrade } = settings
  if (upgrade === undefined) throw new ProviderError('Refused', 'provider.reboot.upgrade is not set')
  const args = step === 'Cluster' ? upgrade.clusterArgs : (upgrade.args ?? [])
  if (args === undefined) return undefined
  const { name: nodeName, uid } = on.node.metadata
  return renderNodeJob({
    name: jobName('upgrade', nodeName, `${uid}/${version}/${step}`),
    settings: { ...upgradeSettings(settings, upgrade, version), args },
    nodeName,
    hasHost: true,
    cluster: cluster.name,
    version,
    env: { KOBE_NODE_NAME: nodeName },
    labels: componentLabels(COMPONENT),
    annotations: {
      [NODE_ANNOTATION]: nodeName,
      [STEP]: step,
      [FROM]: on.version ?? '',
      [TO]: version,
      [REQUESTER]: cluster.operationUid ?? '',
    },
  })
}
