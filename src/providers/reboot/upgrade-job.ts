/**
 * Manages the Jobs that upgrade a node: one for each node and target version, and one for the cluster-wide step.
 *
 * If a Job's command fails, the upgrade has failed, even if the node reports the target version. But an upgrade may
 * also kill the pod that runs it, so after any other end the node's version decides: the upgrade has failed if the node
 * is still Ready with the old version after `provider.reboot.timeout`.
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
import { type JobSettings, renderNodeJob, upgradeSettings } from '../../core/node-jobs/render-job.ts'
import { compareToTarget, compareVersions, parseVersion, sameVersion } from '../../core/nodes/state/version.ts'
import { createJob, deleteJob } from '../../kube/jobs.ts'
import { staticPods } from '../kubeadm-health.ts'
import { type ClusterApi, type ClusterTarget, type Machine, ProviderError } from '../provider.ts'

const COMPONENT = 'node-upgrade'
const STEP = `${GROUP}/upgrade-step`
const FROM = `${GROUP}/upgrade-from`
const TO = `${GROUP}/upgrade-to`
const REQUESTER = `${GROUP}/operation-uid`
const BOOT = `${GROUP}/boot-id`
/** The annotation with the UID of the failed Job that this Job retries. */
const REPEATS = `${GROUP}/repeats`
/**
 * How long a finished Job is kept. A failed Job must last until somebody resumes the upgrade, because it is the only
 * evidence that a node which reports the new version is not done.
 */
const KEPT_SECONDS = 30 * 86_400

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
  /** Whether the Job is not needed any more and can be deleted. */
  readonly isObsolete?: boolean
  readonly isRepeated?: boolean
}

/** A node's version: the older of its kubelet's and its API server's, because a package manager may have upgraded only the kubelet. */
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

/** How long a Job that succeeded is kept, so that its log can be read. */
const LOG_KEPT_MS = 900_000

/**
 * Reports whether the Job failed by itself, and not because the upgrade killed it or restarted its node. If a
 * restarting node stays down for long, the Job controller times the Job out and there is no exit code. That does not
 * count as a failure.
 */
function failedByItself({ node }: NodeVersion, job: Job, { state, wasKilled, exitCode }: JobProgress): boolean {
  const { bootID } = node.status?.nodeInfo ?? {}
  const hasRestarted = (job.metadata.annotations?.[BOOT] || bootID) !== bootID
  return state === 'Failed' && !wasKilled && !(hasRestarted && exitCode === undefined)
}

function attemptOf(context: UpgradeContext, on: NodeVersion, job: Job, progress: JobProgress): Attempt {
  const { state, endedAt = 0 } = progress
  const { [STEP]: step, [TO]: target } = job.metadata.annotations ?? {}
  const message = `the upgrade ${progress.message}`
  if (!isOver(progress)) return { job, state: 'Active', message }
  const order = compareToTarget(on.version, target)
  if (order <= 0 && failedByItself(on, job, progress)) return { job, state: 'Failed', message }
  // The node has the target version. If its own upgrade killed the Job, delete the Job at once, or it would trigger false alerts.
  if (order >= 0)
    return { job, state: 'Done', message, isObsolete: state === 'Failed' || context.now > endedAt + LOG_KEPT_MS }
  if (step === 'Cluster') return { job, state: state === 'Succeeded' ? 'Done' : 'Failed', message }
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
  const repeated = new Set(items.map(({ metadata }) => metadata.annotations?.[REPEATS]))
  return (on) =>
    (byNode.get(on.node.metadata.name) ?? []).map((job) => {
      const attempt = attemptOf(context, on, job, jobProgress(job, pods, context.now))
      return repeated.has(job.metadata.uid) ? { ...attempt, isObsolete: true, isRepeated: true } : attempt
    })
}

const annotationOf = (attempt: Attempt | undefined, key: string) => attempt?.job.metadata.annotations?.[key]

const isOpenFailure = ({ state, isRepeated }: Attempt): boolean => state === 'Failed' && !isRepeated

/** Reports whether the attempt failed during the current operation. Such a failure is final, whereas an earlier operation's is retried. */
const isFinalFailure = ({ cluster }: UpgradeContext, attempt: Attempt): boolean =>
  isOpenFailure(attempt) && annotationOf(attempt, REQUESTER) === (cluster.operationUid ?? '')

type UpgradeState = Pick<Machine, 'kubernetesVersion' | 'activity' | 'failure'>

/**
 * Returns the upgrade state of each node, keyed by node name. A node is reported with its old version while a Job is
 * running, so that it is not uncordoned too early. It also keeps its old version after a Job has failed, so that a
 * resumed upgrade does not skip it.
 */
export async function observeUpgrades(context: UpgradeContext): Promise<ReadonlyMap<string, UpgradeState>> {
  const states = new Map<string, UpgradeState>()
  if (context.settings.upgrade === undefined) return states
  const attemptsOn = await readAttempts(context)
  for (const on of context.api.nodes.list().map(readVersions(context.api))) {
    const attempts = attemptsOn(on)
    for (const { job, isObsolete } of attempts) if (isObsolete) await deleteJob(context.api.client, job)
    const active = attempts.find(({ state }) => state === 'Active')
    const failed = attempts.find((attempt) => isFinalFailure(context, attempt))
    const unfinished = attempts.find((one) => isOpenFailure(one) && sameVersion(on.version, annotationOf(one, TO)))
    const state = omitUndefined<UpgradeState>({
      kubernetesVersion: annotationOf(active ?? unfinished, FROM) ?? on.version,
      activity: active?.message,
      failure: failed && { code: 'Refused', message: failed.message },
    })
    states.set(on.node.metadata.name, state)
  }
  return states
}

type UpgradeStep = 'Cluster' | 'Node'

/** Starts the upgrade step unless it is done or an upgrade Job is running on the node. Returns whether the step is done. */
export async function requestUpgrade(
  context: UpgradeContext,
  node: Node,
  version: string,
  step: UpgradeStep,
): Promise<boolean> {
  const settings = jobSettings(context.settings, version, step)
  if (settings === undefined) return true
  const on = readVersions(context.api)(node)
  const attempts = (await readAttempts(context))(on)
  if (attempts.some(({ state }) => state === 'Active')) return false
  const earlier = attempts.find(
    (one) => !one.isRepeated && annotationOf(one, STEP) === step && sameVersion(annotationOf(one, TO), version),
  )
  if (earlier === undefined ? sameVersion(on.version, version) : earlier.state === 'Done') return true
  if (earlier !== undefined && isFinalFailure(context, earlier)) throw new ProviderError('Refused', earlier.message)
  // IMPORTANT: create the new Job before deleting the failed one. With no Job at all, a node that reports the target
  // version counts as done.
  await createJob(context.api.client, renderUpgradeJob(context, on, { settings, version, step, earlier }))
  if (earlier !== undefined) await deleteJob(context.api.client, earlier.job)
  return false
}

/** Returns the settings of the step's Job, or undefined for the cluster-wide step if `clusterArgs` is not set. */
function jobSettings(settings: RebootSettings, version: string, step: UpgradeStep): JobSettings | undefined {
  const { upgrade } = settings
  if (upgrade === undefined) throw new ProviderError('Refused', 'provider.reboot.upgrade is not set')
  const args = step === 'Cluster' ? upgrade.clusterArgs : (upgrade.args ?? [])
  return args && { ...upgradeSettings(settings, upgrade, version), args }
}

interface StepRequest {
  readonly settings: JobSettings
  readonly version: string
  readonly step: UpgradeStep
  readonly earlier: Attempt | undefined
}

function renderUpgradeJob({ cluster }: UpgradeContext, on: NodeVersion, request: StepRequest) {
  const { settings, version, step, earlier } = request
  const { name: nodeName, uid } = on.node.metadata
  const repeats = earlier?.job.metadata.uid ?? ''
  return renderNodeJob({
    name: jobName('upgrade', nodeName, `${uid}/${version}/${step}${repeats}`),
    settings,
    nodeName,
    hasHost: true,
    cluster: cluster.name,
    version,
    keptSeconds: KEPT_SECONDS,
    env: { KOBE_NODE_NAME: nodeName },
    labels: componentLabels(COMPONENT),
    annotations: {
      [NODE_ANNOTATION]: nodeName,
      [STEP]: step,
      [FROM]: annotationOf(earlier, FROM) ?? on.version ?? '',
      [TO]: version,
      [REQUESTER]: cluster.operationUid ?? '',
      [BOOT]: on.node.status?.nodeInfo?.bootID ?? '',
      [REPEATS]: repeats,
    },
  })
}
