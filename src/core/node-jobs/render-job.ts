/**
 * Builds a Job that runs an administrator's container on one node. The container's mounts and environment variables
 * follow those of system-upgrade-controller.
 */
import type { Job } from '../../api/builtin/batch.ts'
import type { Container, Volume } from '../../api/builtin/pod.ts'
import { parseDuration } from '../../api/duration.ts'
import type { Draft } from '../../api/resource.ts'
import type { Hook, UpgradeJob } from '../../api/v1alpha1/node-jobs.ts'
import type { RebootSettings } from '../../api/v1alpha1/provider-settings.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { sha256Hex } from '../../base/sha256.ts'
import { DRAIN_LABELS } from '../drain/filters.ts'
import { KEPT_SECONDS, nodePodSpec } from './node-pod.ts'

export type JobSettings = Omit<Hook, 'name' | 'when' | 'operations' | 'groups'>

export interface JobRequest {
  readonly name: string
  readonly settings: JobSettings
  readonly nodeName: string
  /**
   * Whether the container is privileged and gets the host's file system and namespaces. It is false for a Job that
   * concerns another node than the one it runs on, so that it cannot change the wrong node by mistake.
   */
  readonly hasHost: boolean
  readonly cluster: string
  /** The Kubernetes version that the operation upgrades to, if any. */
  readonly version: string | undefined
  /** How many seconds the Job is kept after it has finished. The default is one day. */
  readonly keptSeconds?: number | undefined
  readonly env: Readonly<Record<string, string | undefined>>
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

const tagOf = (version: string): string => version.replaceAll('+', '-')

export function upgradeSettings(
  { namespace, imagePullSecret }: RebootSettings,
  { clusterArgs: _cluster, checkArgs: _check, image, ...container }: UpgradeJob,
  version: string,
): JobSettings {
  const hasTag = /[:@][^/]*$/.test(image)
  return omitUndefined<JobSettings>({
    ...container,
    image: hasTag ? image : `${image}:${tagOf(version)}`,
    namespace,
    imagePullSecret,
  })
}

interface Mount {
  readonly volume: Volume
  readonly mountPath: string
  readonly readOnly: boolean
}

const HOST: Mount = {
  volume: { name: 'host-root', hostPath: { path: '/', type: 'Directory' } },
  mountPath: '/host',
  readOnly: false,
}
const field = (fieldPath: string) => ({ fieldRef: { fieldPath } })
const POD_INFO: Mount = {
  volume: {
    name: 'pod-info',
    downwardAPI: { items: ['labels', 'annotations'].map((path) => ({ path, ...field(`metadata.${path}`) })) },
  },
  mountPath: '/run/system-upgrade/pod',
  readOnly: true,
}

const secretMounts = ({ secrets = [] }: JobSettings): Mount[] =>
  secrets.map(({ name, path = name }, index) => ({
    volume: { name: `secret-${index}`, secret: { secretName: name } },
    mountPath: path.startsWith('/') ? path : `/run/system-upgrade/secrets/${path}`,
    readOnly: true,
  }))

function envOf({ settings, cluster, version, env }: JobRequest): NonNullable<Container['env']> {
  const own = {
    SYSTEM_UPGRADE_PLAN_NAME: cluster,
    SYSTEM_UPGRADE_PLAN_LATEST_VERSION: version && tagOf(version),
    SYSTEM_UPGRADE_PLAN_LATEST_HASH: version && sha256Hex(version).slice(0, 56),
    KOBE_KUBERNETES_VERSION: version,
  }
  return [
    { name: 'SYSTEM_UPGRADE_NODE_NAME', valueFrom: field('spec.nodeName') },
    { name: 'SYSTEM_UPGRADE_POD_NAME', valueFrom: field('metadata.name') },
    { name: 'SYSTEM_UPGRADE_POD_UID', valueFrom: field('metadata.uid') },
    ...Object.entries({ ...own, ...env, ...settings.env }).flatMap(([name, value]) =>
      value === undefined ? [] : { name, value },
    ),
  ]
}

export function renderNodeJob(request: JobRequest): Draft<Job> {
  const { name, settings, nodeName, hasHost, labels, annotations } = request
  const { namespace, image, command, args, serviceAccountName } = settings
  const mounts = [...(hasHost ? [HOST] : []), POD_INFO, ...secretMounts(settings)]
  const container = omitUndefined<Container>({
    name: 'main',
    image,
    imagePullPolicy: settings.imagePullPolicy ?? 'IfNotPresent',
    command,
    args,
    env: envOf(request),
    volumeMounts: mounts.map(({ volume, ...mount }) => ({ name: volume.name, ...mount })),
    securityContext: { privileged: hasHost },
    // The kubelet copies the end of the log into the pod's status, so Kobe needs no permission to read logs.
    terminationMessagePolicy: 'FallbackToLogsOnError',
  })
  return {
    metadata: { name, namespace, labels, annotations },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: Math.ceil((parseDuration(settings.timeout) ?? 0) / 1000),
      ttlSecondsAfterFinished: request.keptSeconds ?? KEPT_SECONDS,
      template: {
        metadata: { labels: { ...labels, [DRAIN_LABELS[0]]: 'skip' }, annotations: settings.annotations ?? {} },
        spec: {
          ...nodePodSpec(settings),
          ...(serviceAccountName !== undefined && { serviceAccountName, automountServiceAccountToken: true }),
          nodeName,
          hostPID: hasHost,
          hostIPC: hasHost,
          dnsPolicy: 'ClusterFirstWithHostNet',
          priorityClassName: 'system-node-critical',
          restartPolicy: 'Never',
          containers: [container],
          volumes: mounts.map(({ volume }) => volume),
        },
      },
    },
  }
}
