/** A Helm release in a guest: a Deployment with a budget, a StatefulSet with a claim, and a hook Job. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { GIVEN_CLUSTER } from '../../../../scripts/cluster/clusters.ts'
import { PODS, type Pod } from '../../../../src/api/builtin/pod.ts'
import { eventually } from '../../run.ts'
import { createGuestNamespace, type GuestNamespace } from './guest-namespace.ts'
import { CONTROL_NODE, type ControlPlane, STEP_MS, STORAGE_CLASS, type VkobeWorld } from './world.ts'

const HOSTNAME = 'kubernetes.io/hostname'

export const shell = (script: string, more: object = {}) => ({
  name: 'main',
  image: 'busybox:1.35',
  command: ['sh', '-c', script],
  ...more,
})
const SERVE = 'trap exit TERM; sleep 3600 & wait'
const workload = (kind: string, name: string, spec: object, podSpec: object) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: {
    ...spec,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: podSpec },
  },
})

const OFF_THE_CONTROL_NODE = { matchExpressions: [{ key: HOSTNAME, operator: 'NotIn', values: [CONTROL_NODE] }] }
const APART = { topologyKey: HOSTNAME, labelSelector: { matchLabels: { app: 'web' } } }

const TEMPLATES = [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { GREETING: '{{ .Values.greeting }}' } },
  workload(
    'Deployment',
    'web',
    { replicas: 2 },
    {
      containers: [shell(SERVE, { envFrom: [{ configMapRef: { name: 'settings' } }] })],
      tolerations: ['not-ready', 'unreachable'].map((state) => ({
        key: `node.kubernetes.io/${state}`,
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 1,
      })),
      affinity: {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [OFF_THE_CONTROL_NODE] } },
        podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: APART }] },
      },
    },
  ),
  {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'web' },
    spec: { maxUnavailable: '50%', selector: APART.labelSelector },
  },
  workload(
    'StatefulSet',
    'db',
    {
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: {
            ...(GIVEN_CLUSTER && { storageClassName: STORAGE_CLASS }),
            accessModes: ['ReadWriteOnce'],
            resources: { requests: { storage: '1Mi' } },
          },
        },
      ],
    },
    {
      containers: [
        shell(`cat /etc/hostname >> /data/starts; ${SERVE}`, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
      ],
    },
  ),
  {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-install' } },
    spec: { template: { spec: { restartPolicy: 'Never', containers: [shell('echo migrated')] } } },
  },
]

/** Installs the release in a new namespace of the shared lease. */
export async function installShop(world: VkobeWorld, controlPlane: ControlPlane): Promise<GuestNamespace> {
  const space = await createGuestNamespace(world, await world.shared(controlPlane))
  await supplyVolume(world, space.name)
  await eventually('the guest sees the class', STEP_MS, () => space.kubectl(['get', `storageclass/${STORAGE_CLASS}`]))
  const install = ['install', 'shop', writeChart(world), '--set=greeting=hello', '--wait', '--timeout=5m']
  await space.lease.helm(...install, `-n=${space.name}`)
  return space
}

export async function removeShop(world: VkobeWorld, space: GuestNamespace): Promise<void> {
  await space.remove()
  await world.host('delete', `storageclass/${STORAGE_CLASS}`, `pv/${space.name}`, '--wait=false', '--ignore-not-found')
}

export const webPods = async (space: GuestNamespace): Promise<Pod[]> =>
  (await space.lease.client.list(PODS, { namespace: space.name, labelSelector: 'app=web' })).items

export const servingNodes = async (space: GuestNamespace): Promise<unknown[]> =>
  (await webPods(space))
    .filter(({ metadata, status }) => !metadata.deletionTimestamp && status?.conditions?.some(isReady))
    .map(({ spec }) => spec.nodeName)
    .sort()

const isReady = ({ type, status }: { type: string; status: string }): boolean => type === 'Ready' && status === 'True'

function writeChart({ kobe }: VkobeWorld): string {
  const chart = join(kobe.dir, 'shop')
  mkdirSync(join(chart, 'templates'), { recursive: true })
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n')
  for (const item of TEMPLATES) writeFileSync(join(chart, 'templates', `${item.kind}.yaml`), stringify(item))
  return chart
}

/** The test cluster has no provisioner. The folder lies in the node's own /var. */
function supplyVolume(world: VkobeWorld, name: string): Promise<void> {
  const onNode = { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [CONTROL_NODE] }] }
  return world.apply(
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      // A given cluster keeps its own default class.
      metadata: {
        name: STORAGE_CLASS,
        annotations: { 'storageclass.kubernetes.io/is-default-class': String(!GIVEN_CLUSTER) },
      },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: {
        storageClassName: STORAGE_CLASS,
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '1Mi' },
        hostPath: { path: `/var/lib/volumes/${name}`, type: 'DirectoryOrCreate' },
        nodeAffinity: { required: { nodeSelectorTerms: [onNode] } },
      },
    },
  )
}
