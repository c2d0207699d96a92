/**
 * Manages the pod on the host that runs Velero for one member. The pod has the bucket's keys and a token for the
 * member, but no token for the host cluster.
 */
import { parse } from 'yaml'
import { SECRETS } from '../../../api/builtin/core.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import type { Draft } from '../../../api/resource.ts'
import { KUBECONFIG_KEY, Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { getIfPresent, ignoreNotFound } from '../../../kube/get-if-present.ts'
import { hostHas } from '../../../kube/host-traits.ts'
import { encodeSecretData } from '../../../kube/secret-data.ts'
import type { MemberTarget, SnapshotRef } from '../../backend.ts'
import { LINUX } from '../render/placement.ts'
import type { SecretKey, VeleroHost } from './model.ts'
import { GUEST_NAMESPACE, RESTORE_ORDER } from './requests.ts'

/** The time after which the pod is stopped and its token expires, even if the operator is gone. */
export const LIFETIME_SECONDS = 3600

const RESTRICTED = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
}

const ENVIRONMENT = {
  HOME: '/tmp',
  KUBECONFIG: `/guest/${KUBECONFIG_KEY}`,
  VELERO_NAMESPACE: GUEST_NAMESPACE,
  AWS_SHARED_CREDENTIALS_FILE: '/credentials/cloud',
  AWS_EC2_METADATA_DISABLED: 'true',
}

const SERVER_ARGS = [
  'server',
  '--metrics-address=127.0.0.1:8085',
  '--profiler-address=',
  '--disable-informer-cache',
  // These controllers are off because Kobe decides when a backup is deleted, and because Velero must not act on other
  // requests that somebody creates in the member.
  '--disable-controllers=backup-sync,backup-deletion,backup-repo,download-request,gc,schedule,server-status-request',
  `--restore-resource-priorities=${RESTORE_ORDER}`,
]

/** Returns the namespace and name of a member's Velero pod. The Secret with its kubeconfig has the same name. */
const refOfRun = ({ namespace }: VeleroHost, { uid }: MemberTarget) => ({ namespace, name: `kobe-velero-${uid}` })

export const findPod = (host: VeleroHost, member: MemberTarget): Promise<Pod | undefined> =>
  getIfPresent(host.client, PODS, refOfRun(host, member))

interface PodRequest {
  readonly member: MemberTarget
  readonly snapshot: SnapshotRef
  readonly credential: SecretKey
  /** The member's admin kubeconfig, of which the pod gets only the address and the CA. */
  readonly kubeconfig: string
  readonly token: string
}

export async function startPod(host: VeleroHost, request: PodRequest): Promise<void> {
  const { member, snapshot, token } = request
  const ref = refOfRun(host, member)
  // The NetworkPolicy of a vkobe member admits pods that have the labels `managedBy` and `instance`.
  const labels = { [Label.managedBy]: OPERATOR_NAME, [Label.instance]: member.name, [Label.snapshot]: snapshot.uid }
  const metadata = { ...ref, labels }
  const config: { users: { name: string }[] } = parse(request.kubeconfig)
  const kubeconfig = JSON.stringify({ ...config, users: config.users.map(({ name }) => ({ name, user: { token } })) })
  // `runAsNonRoot` needs a numeric user ID, and Velero's image gives only a user name. On OpenShift the ID is left out,
  // because OpenShift assigns one and refuses any other.
  const user = (await hostHas(host.client, 'openShift')) ? {} : { runAsUser: 65_532 }
  await ignoreNotFound(host.client.delete(SECRETS, ref))
  await host.client.create(SECRETS, { metadata, data: encodeSecretData({ [KUBECONFIG_KEY]: kubeconfig }) })
  await host.client.create(PODS, { metadata, spec: podSpec(host, ref.name, request.credential, user) })
}

function podSpec(
  { image, pluginImage }: VeleroHost,
  secretName: string,
  { name, key }: SecretKey,
  user: object,
): Draft<Pod>['spec'] {
  const mount = (volume: string, mountPath = `/${volume}`) => ({ name: volume, mountPath })
  const common = {
    securityContext: { ...RESTRICTED, ...user },
    resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '1Gi' } },
    terminationMessagePolicy: 'FallbackToLogsOnError',
  }
  const env = Object.entries(ENVIRONMENT).map(([variable, value]) => ({ name: variable, value }))
  const velero = { ...common, image, command: ['/velero'], env }
  const mounts = [mount('guest'), mount('tmp')]
  return {
    restartPolicy: 'Never',
    nodeSelector: LINUX,
    activeDeadlineSeconds: LIFETIME_SECONDS,
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    initContainers: [
      { ...common, name: 'plugin', image: pluginImage, volumeMounts: [mount('plugins', '/target')] },
      { ...velero, name: 'crds', args: ['install', '--crds-only'], volumeMounts: mounts },
    ],
    containers: [
      {
        ...velero,
        name: 'velero',
        args: SERVER_ARGS,
        volumeMounts: [...mounts, mount('plugins'), mount('credentials')],
      },
    ],
    volumes: [
      { name: 'plugins', emptyDir: {} },
      { name: 'tmp', emptyDir: {} },
      { name: 'guest', secret: { secretName } },
      { name: 'credentials', secret: { secretName: name, items: [{ key, path: 'cloud' }] } },
    ],
  }
}

/** Deletes Velero's pod and the Secret with its kubeconfig, and describes what remains. */
export async function stopPod(host: VeleroHost, member: MemberTarget): Promise<string[]> {
  const ref = refOfRun(host, member)
  const pod = await findPod(host, member)
  if (pod !== undefined && pod.metadata.deletionTimestamp === undefined)
    await ignoreNotFound(host.client.delete(PODS, ref))
  await ignoreNotFound(host.client.delete(SECRETS, ref))
  return pod === undefined ? [] : [`${PODS.kind} ${ref.namespace}/${ref.name}`]
}
