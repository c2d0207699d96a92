/**
 * The `job` health check runs a Job in the cluster, passes if the Job succeeds, and deletes it afterwards whatever the
 * outcome. If that deletion fails or the operator dies, the Job's deadline and TTL remove it. The next attempt also
 * deletes any Job that is left.
 */
import { JOBS, type Job } from '../../../api/builtin/batch.ts'
import type { PodTemplate } from '../../../api/builtin/pod.ts'
import type { Draft } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster, NodeHealthCheck } from '../../../api/v1alpha1/managed-cluster.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { deleteExact } from '../../../kube/delete-exact.ts'
import type { AsyncCheck, Attempt, CheckFailure } from './check.ts'

const POLL_MS = 1_000
/** The default `ttlSecondsAfterFinished`, which removes a Job that the operator failed to delete. */
const KEPT_SECONDS = 600
/**
 * The maximum length of the check's name within the Job's name. A Job's name becomes a pod label, so with its prefix
 * and timestamp it must fit in 63 characters.
 */
const MAX_NAME_LENGTH = 40

export const job: AsyncCheck = async (check, { cluster, session }, attempt) => {
  const { job: block } = check
  if (block === undefined) return 'it has no block job'
  if (session === undefined) return 'the API of the cluster cannot be reached'
  const { client } = session
  const labels = labelsOf(check, cluster)
  await removeEarlier(client, block.namespace, labels)
  const { metadata } = await client.create(JOBS, jobOf(check, labels, attempt))
  const ref = { name: metadata.name, namespace: block.namespace, uid: metadata.uid }
  try {
    return await endOf(client, ref, attempt)
  } finally {
    await remove(client, ref).catch((error: unknown) => {
      attempt.warn(
        { job: `${ref.namespace}/${ref.name}`, err: error },
        'the Job of a health check stays until its time is over',
      )
    })
  }
}

/** Returns the labels of a check's Job. Its pods get them too, so that other health checks can ignore those pods. */
function labelsOf({ name }: NodeHealthCheck, { metadata }: ManagedCluster): Readonly<Record<string, string>> {
  return {
    [Label.managedBy]: OPERATOR_NAME,
    [Label.healthCheck]: name,
    [Label.managedCluster]: metadata.uid,
  }
}

function jobOf(
  { name, job: block }: NodeHealthCheck,
  labels: Record<string, string>,
  { clock, timeoutMs }: Attempt,
): Draft<Job> {
  const spec = { backoffLimit: 0, ttlSecondsAfterFinished: KEPT_SECONDS, ...block?.template }
  const pod = recordOf(recordOf(block?.template)['template'])
  const metadata = recordOf(pod['metadata'])
  const deadline = Math.ceil(timeoutMs / 1000)
  const asked = Number(recordOf(block?.template)['activeDeadlineSeconds'] ?? deadline)
  const podSpec = { restartPolicy: 'Never', ...recordOf(pod['spec']) }
  const podLabels = { ...recordOf(metadata['labels']), ...labels }
  return {
    metadata: {
      name: `kobe-check-${name.slice(0, MAX_NAME_LENGTH)}-${clock.now().toString(36)}`,
      namespace: block?.namespace ?? '',
      labels,
    },
    spec: {
      ...spec,
      activeDeadlineSeconds: Math.min(asked, deadline),
      // The cast is unchecked, because the API server validates the user's pod template.
      template: { ...pod, metadata: { ...metadata, labels: podLabels }, spec: podSpec } as PodTemplate,
    },
  }
}

const recordOf = (value: unknown): Record<string, unknown> =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}

interface JobRef {
  readonly name: string
  readonly namespace: string
  readonly uid: string
}

async function endOf(client: KubeClient, ref: JobRef, { clock, signal }: Attempt): Promise<CheckFailure> {
  while (!signal.aborted) {
    const ended = verdictOf(await client.get(JOBS, ref))
    if (ended !== undefined) return ended.wrong
    await clock.after(POLL_MS, signal)
  }
  return `Job ${ref.namespace}/${ref.name} has not succeeded in time`
}

/** Returns the outcome of a Job, in which `wrong` is the failure message if it failed. Returns undefined while the Job is running. */
function verdictOf({ metadata, status }: Job): { readonly wrong: CheckFailure } | undefined {
  const met = (status?.conditions ?? []).filter(({ status: is }) => is === 'True')
  const failed = met.find(({ type }) => type === 'Failed')
  if (failed === undefined) return met.some(({ type }) => type === 'Complete') ? { wrong: undefined } : undefined
  const { reason = '', message = '' } = failed
  const why = [reason, message.slice(0, 200)].filter((part) => part !== '').join(': ')
  return { wrong: `Job ${metadata.namespace}/${metadata.name} failed: ${why}` }
}

async function removeEarlier(client: KubeClient, namespace: string, labels: Record<string, string>): Promise<void> {
  const labelSelector = Object.entries(labels)
    .map(([label, value]) => `${label}=${value}`)
    .join(',')
  const { items } = await client.list(JOBS, { namespace, labelSelector })
  await Promise.all(items.map(({ metadata: { name, uid } }) => remove(client, { name, namespace, uid })))
}

const remove = (client: KubeClient, { name, namespace, uid }: JobRef): Promise<void> =>
  deleteExact(client, JOBS, { name, namespace }, uid)
