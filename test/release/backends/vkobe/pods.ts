/** A guest's workloads on real kubelets: a Helm release, and what a drain and a power cut of the host do to it. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { GIVEN_CLUSTER } from '../../../../scripts/cluster/clusters.ts'
import { PODS, type Pod } from '../../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../../src/api/builtin/policy.ts'
import { VOLUME_CLAIMS } from '../../../../src/api/builtin/storage.ts'
import type { KubeObject } from '../../../../src/api/resource.ts'
import { NAMESPACE_LABEL } from '../../../../src/core/sync/names.ts'
import { workerNodes } from '../../../support/harness/given-cluster.ts'
import { requireRestartGuard, SAFE_REBOOT, superviseMachines } from '../../../support/harness/real-nodes/machines.ts'
import {
  CONTROL_NODE,
  type ControlPlane,
  STEP_MS,
  STORAGE_CLASS,
  TEST_MS,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'
import { eventually, NODE, ok, ROOT } from '../../../support/run.ts'
import { createGuestNamespace, type GuestNamespace, POLL, pod } from './guest-namespace.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const WORKERS = workerNodes().slice(1)

const shell = (script: string, more: object = {}) => ({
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

export function podTests(world: () => VkobeWorld, controlPlane: ControlPlane, ownsNodes: boolean): void {
  describe('the workloads of a guest', { timeout: TEST_MS }, () => {
    let space: GuestNamespace
    const webPods = async (): Promise<Pod[]> =>
      (await space.lease.client.list(PODS, { namespace: space.name, labelSelector: 'app=web' })).items
    const servingNodes = async (): Promise<unknown[]> =>
      (await webPods())
        .filter(({ metadata, status }) => !metadata.deletionTimestamp && status?.conditions?.some(isReady))
        .map(({ spec }) => spec.nodeName)
        .sort()

    beforeAll(async () => {
      space = await createGuestNamespace(world(), await world().shared(controlPlane))
      await supplyVolume(world(), space.name)
      await eventually('the guest sees the class', STEP_MS, () =>
        space.kubectl(['get', `storageclass/${STORAGE_CLASS}`]),
      )
      const install = ['install', 'shop', writeChart(world()), '--set=greeting=hello', '--wait', '--timeout=5m']
      await space.lease.helm(...install, `-n=${space.name}`)
    }, TEST_MS)
    afterAll(async () => {
      await space?.remove()
      await world().host(
        'delete',
        `storageclass/${STORAGE_CLASS}`,
        `pv/${space?.name}`,
        '--wait=false',
        '--ignore-not-found',
      )
    }, TEST_MS)

    it('Helm installs a Deployment, a StatefulSet with a claim, and a hook Job', async () => {
      expect(await space.kubectl(['logs', 'job/migrate'])).toBe('migrated\n')
      expect(await space.exec('deployment/web', 'sh', '-c', 'echo $GREETING')).toBe('hello')
      expect(await space.kubectl(['get', 'pvc/data-db-0', '-o=jsonpath={.status.phase}'])).toBe('Bound')
      expect((await space.twin(VOLUME_CLAIMS, 'data-db-0'))?.spec.volumeName).toBe(space.name)
      await space.kubectl(['delete', 'pod/db-0'])
      await expect.poll(() => space.exec('db-0', 'cat', '/data/starts'), POLL).toBe('db-0\ndb-0')
      await space.untilEvent('db-0', /Started: Started container/)
    })

    it('a pod sees its own name and labels, gets its grace period, and can be debugged', async () => {
      const fieldRef = (fieldPath: string) => ({ fieldRef: { fieldPath } })
      const volumes = [{ name: 'info', downwardAPI: { items: [{ path: 'labels', ...fieldRef('metadata.labels') }] } }]
      const container = shell('trap "sleep 2; exit 7" TERM; sleep 3600 & wait', {
        env: [{ name: 'POD', valueFrom: fieldRef('metadata.name') }],
        volumeMounts: [{ name: 'info', mountPath: '/info' }],
      })
      const own = pod('own', { volumes, terminationGracePeriodSeconds: 300 }, container)
      await space.apply({ ...own, metadata: { ...own.metadata, finalizers: ['example.com/hold'] } })
      await space.ready('own')
      const namespaceFile = '/var/run/secrets/kubernetes.io/serviceaccount/namespace'
      expect(await space.exec('own', 'sh', '-c', `echo $POD $(cat /info/labels) $(cat ${namespaceFile})`)).toBe(
        `own app="own" ${space.name}`,
      )
      await space.kubectl([
        'debug',
        'own',
        '--profile=baseline',
        '--image=busybox:1.35',
        '-c=look',
        '--',
        'echo',
        'seen',
      ])
      await expect.poll(() => space.kubectl(['logs', 'own', '-c=look']), POLL).toBe('seen\n')
      await space.kubectl(['delete', 'pod/own', '--wait=false'])
      const exitCode = ['get', 'pod/own', '-o=jsonpath={.status.containerStatuses[0].state.terminated.exitCode}']
      await expect.poll(() => space.kubectl(exitCode), POLL).toBe('7')
      await space.kubectl(['patch', 'pod/own', '--type=merge', '-p={"metadata":{"finalizers":null}}'])
      await space.kubectl(['wait', '--for=delete', '--timeout=5m', 'pod/own'])
    })

    it('the budget holds on the host, and the Deployment replaces a pod that the host evicts', async () => {
      await expect.poll(async () => (await space.twin(DISRUPTION_BUDGETS, 'web'))?.spec.minAvailable, POLL).toBe(1)
      const { name } = (await webPods())[0]!.metadata
      const { metadata } = await space.untilTwin(PODS, name)
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: metadata.name } }
      await eventually('the host evicts the pod', STEP_MS, () =>
        world().client.raw('POST', `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/eviction`, eviction),
      )
      await space.untilEvent(name, /EvictedByHost/)
      await expect.poll(async () => (await webPods()).map((one) => one.metadata.name), POLL).not.toContain(name)
      await expect.poll(servingNodes, POLL).toHaveLength(2)
    })

    // What the syncer does about the host's nodes is the same for both control planes.
    if (controlPlane !== 'upstream') return

    it.runIf(ownsNodes)(
      'kobe node rollout drains a node with guest pods, and the Deployment runs elsewhere',
      async () => {
        const { cluster, client, kobe } = world()
        await expect.poll(async () => (await space.twin(DISRUPTION_BUDGETS, 'web'))?.spec.minAvailable, POLL).toBe(1)
        const node = (await servingNodes())[0] as string
        const other = WORKERS.find((name) => name !== node)
        await requireRestartGuard(client)
        const machines = superviseMachines(cluster, [node])
        onTestFinished(() => machines.stop())
        const cli = (...args: string[]) =>
          ok(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { env: kobe.env, timeoutMs: STEP_MS })
        const reboot = [
          '--provider=reboot',
          `--reboot-command=${SAFE_REBOOT.command}`,
          `--reboot-image=${SAFE_REBOOT.image}`,
        ]
        await cli('cluster', 'create', 'host', `--kubeconfig=${await kubeconfigForPods(world())}`, ...reboot)
        onTestFinished(async () => {
          await world().host('delete', 'managedcluster/host')
        }, STEP_MS)
        const brisk = { spec: { drain: { retryInterval: '1s' }, pace: { canary: 'Off' } } }
        await world().host('patch', 'managedcluster/host', '--type=merge', `-p=${JSON.stringify(brisk)}`)
        await world().host('wait', 'managedcluster/host', '--for=jsonpath={.status.state}=Running', '--timeout=5m')
        const [boots, before] = [machines.boots(node).length, await webPods()]
        await cli('node', 'rollout', 'host', '--restart', `--node=${node}`)
        expect(machines.boots(node)).toHaveLength(boots + 1)
        await expect.poll(servingNodes, POLL).toEqual([other, other])
        await space.untilEvent(before.find(({ spec }) => spec.nodeName === node)!.metadata.name, /EvictedByHost/)
      },
    )

    it.runIf(ownsNodes)('the Deployment leaves a node that is switched off', async () => {
      const { cluster, client } = world()
      const node = (await servingNodes())[0] as string
      const other = WORKERS.find((name) => name !== node)
      await cluster.stopNode(node)
      try {
        await expect.poll(servingNodes, POLL).toEqual([other, other])
        expect(await space.kubectl(['get', `node/${node}`])).toContain('NotReady')
      } finally {
        await cluster.startNode(node)
      }
      // Only the node's kubelet can confirm that the old pods have ended.
      await expect.poll(webPods, POLL).toHaveLength(2)
      await space.kubectl(['delete', 'namespace', space.name])
      const twins = { namespace: space.lease.hostNamespace, labelSelector: `${NAMESPACE_LABEL}=${space.name}` }
      for (const type of [PODS, VOLUME_CLAIMS, DISRUPTION_BUDGETS]) {
        await expect.poll(async () => (await client.list<KubeObject>(type, twins)).items, POLL).toEqual([])
      }
    })
  })
}

const isReady = ({ type, status }: { type: string; status: string }): boolean => type === 'Ready' && status === 'True'

/** The cluster's own kubeconfig names the loopback interface, which is another one in the operator's pod. */
async function kubeconfigForPods({ cluster, kobe }: VkobeWorld): Promise<string> {
  const ip = await cluster.kubectl(['get', 'service/kubernetes', '-n=default', '-o=jsonpath={.spec.clusterIP}'])
  const path = join(kobe.dir, 'host.yaml')
  writeFileSync(path, readFileSync(cluster.kubeconfigPath, 'utf8').replace(/server: .*/, `server: https://${ip}`))
  return path
}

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
