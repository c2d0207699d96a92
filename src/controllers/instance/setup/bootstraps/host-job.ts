/** Runs the job of a bootstrap as a Job of the host cluster, with the member's admin kubeconfig and no credential of the host. */
import { JOBS, type Job } from '../../../../api/builtin/batch.ts'
import type { Container } from '../../../../api/builtin/pod.ts'
import { apiVersionOf, type Draft } from '../../../../api/resource.ts'
import { KUBECONFIG_KEY, kubeconfigSecretName, Label, OPERATOR_NAME } from '../../../../api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES } from '../../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { DONE, failed, type StepResult, waiting } from '../step-result.ts'
import { because, workloadTrouble } from '../workload-trouble.ts'
import { type BootstrapJobRun, fitLabel } from './run-job.ts'

const MOUNT_PATH = '/bootstrap'
const KEPT_SECONDS = 3600
const RESTRICTED = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
}

export async function runHostJob(host: KubeClient, run: BootstrapJobRun): Promise<StepResult> {
  const subject = `Job ${run.namespace}/${run.jobName}`
  const job = await getIfPresent(host, JOBS, { namespace: run.namespace, name: run.jobName })
  if (job === undefined) return await create(host, run, subject)
  if (!job.metadata.ownerReferences?.some(({ uid }) => uid === run.uid)) {
    // This Job belongs to an earlier member of the same name, so its success says nothing about the current member. The
    // garbage collector should delete it soon.
    return waiting(`${subject} exists and does not belong to this member; delete it if it stays`)
  }
  const condition = (wanted: string) =>
    job.status?.conditions?.find(({ type, status }) => type === wanted && status === 'True')
  if (condition('Complete')) return DONE
  const failure = condition('Failed')
  const trouble = await workloadTrouble(host, job)
  return failure
    ? failed(because(`${subject} failed`, trouble ?? failure.message))
    : waiting(because(`${subject} has not finished`, trouble))
}

async function create(host: KubeClient, run: BootstrapJobRun, subject: string): Promise<StepResult> {
  try {
    await host.create(JOBS, renderJob(run))
    return waiting(`${subject} has not finished`)
  } catch (error) {
    if (!isKubeError(error, 'Invalid', 'BadRequest')) throw error
    return failed(`the host refuses ${subject}: ${error.message}`)
  }
}

function renderJob({ namespace, uid, instance, bootstrap, jobName, job }: BootstrapJobRun): Draft<Job> {
  const labels = {
    [Label.managedBy]: OPERATOR_NAME,
    [Label.instance]: fitLabel(instance),
    [Label.bootstrap]: fitLabel(bootstrap),
  }
  const env = { KUBECONFIG: `${MOUNT_PATH}/${KUBECONFIG_KEY}`, ...job.env }
  const { runAsUser, ...settings } = job
  const container = omitUndefined<Container>({
    ...settings,
    securityContext: runAsUser === undefined ? undefined : { ...RESTRICTED, runAsUser },
    name: 'bootstrap',
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'kubeconfig', mountPath: MOUNT_PATH, readOnly: true }],
    terminationMessagePolicy: 'FallbackToLogsOnError',
  })
  const owner = { apiVersion: apiVersionOf(CLUSTER_INSTANCES), kind: CLUSTER_INSTANCES.kind, name: instance, uid }
  return {
    // Only the Job gets the cluster label. On the pod, that label would make it count as one of the member's own pods.
    metadata: {
      name: jobName,
      namespace,
      labels: { ...labels, [Label.cluster]: fitLabel(instance) },
      ownerReferences: [{ ...owner, controller: true }],
    },
    spec: {
      backoffLimit: 0,
      ttlSecondsAfterFinished: KEPT_SECONDS,
      template: {
        metadata: { labels },
        spec: {
          restartPolicy: 'Never',
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          containers: [container],
          volumes: [{ name: 'kubeconfig', secret: { secretName: kubeconfigSecretName(instance) } }],
        },
      },
    },
  }
}
