/**
 * Manages the DaemonSet that watches each node for the marker file, whose presence means that the node needs a restart.
 *
 * When the file appears or disappears, the container exits once and reports that in its termination message. This needs
 * no credentials on the nodes and, unlike a failing readiness probe, does not leave a pod unready for weeks.
 */
import { hash } from 'node:crypto'
import { posix } from 'node:path'
import { DAEMON_SETS } from '../../api/builtin/apps.ts'
import type { Node } from '../../api/builtin/node.ts'
import type { RebootSettings } from '../../api/v1alpha1/provider-settings.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { componentLabels, nodePodSpec, podsOf, verbatim, whyNotRunning } from '../../core/node-jobs/node-pod.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { ClusterApi, ClusterPod, ClusterTarget, Footprint, Machine } from '../provider.ts'
import { withClusterApi } from '../with-cluster-api.ts'

const COMPONENT = 'restart-marker'
const HASH_ANNOTATION = `${GROUP}/template-hash`

/**
 * The script that exits when the marker file's state differs from the last report. It deletes `/state/reported` after
 * reading it, because a killed container loses its last termination message, and the next container must then report
 * again.
 */
const SCRIPT = `
[ -x /marker ] || { echo "user 65534 may not search the directory of the marker file" >/dev/termination-log; exit 1; }
read -r boot </boot-id
read -r reported 2>/dev/null </state/reported || reported=absent
rm -f /state/reported /state/settled
while :; do
  if [ -e "/marker/$1" ]; then state="present $boot"; else state=absent; fi
  [ "$state" = "$reported" ] || break
  touch /state/settled
  sleep 5
done
rm -f /state/settled
echo "$state" | tee /state/reported /dev/termination-log
`

type RestartRequest = Pick<Machine, 'restartRequired' | 'restartUnknown'>

const daemonSetName = (cluster: string): string => `kobe-marker-${cluster}`

export function markerFootprint(
  cluster: ClusterTarget,
  { markerFile, namespace }: RebootSettings,
): Footprint | undefined {
  if (markerFile === undefined) return undefined
  const name = daemonSetName(cluster.name)
  const remove = () =>
    withClusterApi(cluster, async ({ client }) => {
      const present = await getIfPresent(client, DAEMON_SETS, { name, namespace })
      if (present !== undefined) await deleteExact(client, DAEMON_SETS, { name, namespace }, present.metadata.uid)
    })
  return { description: `DaemonSet ${namespace}/${name}`, remove }
}

/** Reconciles the DaemonSet with the settings, and returns what its pods report for each node. */
export async function observeMarkers(
  api: ClusterApi,
  cluster: string,
  settings: RebootSettings,
): Promise<(node: Node) => RestartRequest> {
  const { markerFile, namespace } = settings
  const name = daemonSetName(cluster)
  const pods = podsOf(api, COMPONENT).filter(({ metadata }) => metadata.ownerReferences?.[0]?.name === name)
  try {
    await removeUnwanted(
      api,
      pods.filter(({ metadata }) => markerFile === undefined || metadata.namespace !== namespace),
    )
    if (markerFile === undefined) return () => ({})
    const templateHash = await applyDaemonSet(api, renderDaemonSet(name, settings, markerFile))
    const current = pods.filter(({ metadata }) => metadata.annotations?.[HASH_ANNOTATION] === templateHash)
    const byNode = new Map(current.map((pod) => [pod.spec?.nodeName, pod]))
    return (node) => restartRequest(node, byNode.get(node.metadata.name), markerFile)
  } catch (error) {
    // Report the marker as unknown instead of failing, so that restarts that do not depend on the marker still work.
    if (!isKubeError(error, 'Forbidden', 'Invalid', 'NotFound')) throw error
    return () => ({ restartUnknown: `DaemonSet ${namespace}/${name} cannot be written: ${error.message}` })
  }
}

export function restartRequest(node: Node, pod: ClusterPod | undefined, markerFile: string): RestartRequest {
  const container = pod?.status?.containerStatuses?.[0]
  const lastExit = container?.state?.terminated ?? container?.lastState?.terminated
  const report = lastExit?.message?.trim()
  if (report === `present ${node.status?.nodeInfo?.bootID}`) return { restartRequired: `${markerFile} exists` }
  const unknown = (why: string) => ({ restartUnknown: `no report on ${markerFile}: ${why}` })
  if (container?.ready !== true) return unknown(lastExit?.exitCode === 1 && report ? report : whyNotRunning(pod))
  if (container.restartCount !== 0 && lastExit === undefined)
    return unknown(`it was lost; delete pod ${pod?.metadata.name}`)
  return {}
}

async function removeUnwanted({ client }: ClusterApi, pods: readonly ClusterPod[]): Promise<void> {
  const { namespace, ownerReferences } =
    pods.find(({ metadata }) => metadata.deletionTimestamp === undefined)?.metadata ?? {}
  const owner = ownerReferences?.[0]
  if (owner === undefined || namespace === undefined) return
  await deleteExact(client, DAEMON_SETS, { name: owner.name, namespace }, owner.uid)
}

/** Applies the DaemonSet if it has changed, and returns the template hash with which its up-to-date pods are annotated. */
async function applyDaemonSet({ client }: ClusterApi, wanted: ReturnType<typeof renderDaemonSet>): Promise<string> {
  const templateHash = wanted.metadata.annotations[HASH_ANNOTATION]
  const present = await getIfPresent(client, DAEMON_SETS, wanted.metadata)
  if (present?.metadata.annotations?.[HASH_ANNOTATION] !== templateHash)
    await client.patch(DAEMON_SETS, wanted.metadata, { type: 'apply', body: wanted }, { force: true })
  return templateHash
}

const shortHash = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 16)

function renderDaemonSet(name: string, settings: RebootSettings, markerFile: string) {
  const spec = renderPodSpec(settings, markerFile)
  const labels = { ...componentLabels(COMPONENT), 'app.kubernetes.io/instance': shortHash(name) }
  const annotations = { [HASH_ANNOTATION]: shortHash(spec) }
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name, namespace: settings.namespace, labels, annotations },
    spec: {
      selector: { matchLabels: labels },
      updateStrategy: { rollingUpdate: { maxUnavailable: '100%' } },
      template: { metadata: { labels, annotations }, spec },
    },
  }
}

const renderPodSpec = (settings: RebootSettings, markerFile: string) => ({
  ...nodePodSpec(settings),
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  containers: [
    {
      name: 'marker',
      image: settings.image,
      command: ['sh', '-c', SCRIPT, 'kobe', posix.basename(markerFile)].map(verbatim),
      startupProbe: { exec: { command: ['test', '-e', '/state/settled'] }, periodSeconds: 2, failureThreshold: 60 },
      resources: { requests: { memory: '4Mi' } },
      securityContext: {
        runAsUser: 65534,
        runAsGroup: 65534,
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ['ALL'] },
      },
      volumeMounts: [
        { name: 'marker', mountPath: '/marker', readOnly: true, mountPropagation: 'HostToContainer' },
        { name: 'boot-id', mountPath: '/boot-id', readOnly: true },
        { name: 'state', mountPath: '/state' },
      ],
    },
  ],
  volumes: [
    { name: 'marker', hostPath: { path: posix.dirname(markerFile), type: 'Directory' } },
    { name: 'boot-id', hostPath: { path: '/proc/sys/kernel/random/boot_id' } },
    { name: 'state', emptyDir: { medium: 'Memory' } },
  ],
})
