/** Makes a cluster of the previous minor release with `kubeadm init` and `kubeadm join`. */
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { etcdTag } from '../../../../scripts/assets/kubeadm.ts'
import { previousKubernetes } from '../../../../scripts/assets/kubernetes.ts'
import { kubectl } from '../../run.ts'
import { ALL_NODES, CONTROL_NODES, type KubeadmMachines, WORKERS } from './machines.ts'

const apiVersion = 'kubeadm.k8s.io/v1beta4'
/** The checks are about the kernel and the size of the machine, which all nodes share. */
const nodeRegistration = { ignorePreflightErrors: ['all'], imagePullPolicy: 'Never' }
const patches = { directory: '/etc/kubeadm-patches' }
const extraArgs = (flags: Record<string, string>) => Object.entries(flags).map(([name, value]) => ({ name, value }))

/** etcd 3.4 has neither /livez nor /readyz. */
const ETCD_PROBES = {
  spec: {
    containers: [
      {
        name: 'etcd',
        livenessProbe: { httpGet: { path: '/metrics' } },
        readinessProbe: { httpGet: { path: '/health' } },
        startupProbe: { httpGet: { path: '/health' } },
      },
    ],
  },
}

const clusterConfiguration = (net: string) => ({
  apiVersion,
  kind: 'ClusterConfiguration',
  kubernetesVersion: previousKubernetes(),
  controlPlaneEndpoint: `${net}.0.2:6443`,
  networking: { serviceSubnet: `${net}.255.0/24` },
  encryptionAlgorithm: 'ECDSA-P256',
  // Five nodes share few cores, and a member that waits for one has not failed.
  etcd: {
    local: { imageTag: etcdTag(), extraArgs: extraArgs({ 'heartbeat-interval': '250', 'election-timeout': '2500' }) },
  },
  // Otherwise an API server waits for its watches until it is killed.
  apiServer: { extraArgs: extraArgs({ 'shutdown-watch-termination-grace-period': '2s' }) },
  // There are no images of these. kube-proxy runs beside the kubelet instead.
  dns: { disabled: true },
  proxy: { disabled: true },
})

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  cgroupDriver: 'cgroupfs',
  failCgroupV1: false,
  failSwapOn: false,
  oomScoreAdj: 0,
  syncFrequency: '15s',
  resolvConf: '/etc/resolv.conf',
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'memory.available': '100Mi', 'nodefs.available': '1%', 'imagefs.available': '1%' },
}

/** Resolves once the first API server answers. `joinAll` adds the other nodes, and resolves when all are Ready. */
export async function makeCluster({ sh, net, dir, addressOf, pathOn }: KubeadmMachines) {
  const token = `${randomBytes(3).toString('hex')}.${randomBytes(8).toString('hex')}`
  const certificateKey = randomBytes(32).toString('hex')
  const ownEndpoint = (node: string) => ({ localAPIEndpoint: { advertiseAddress: addressOf(node) }, certificateKey })
  async function kubeadm(node: string, command: string, ...documents: object[]): Promise<void> {
    await sh(node, `mkdir ${patches.directory}; cat >${patches.directory}/etcd.yaml`, { input: stringify(ETCD_PROBES) })
    const input = documents.map((document) => stringify(document)).join('---\n')
    await sh(node, `cat >/etc/kubeadm.yaml; kubeadm ${command} --config /etc/kubeadm.yaml`, { input })
  }
  const init = { apiVersion, kind: 'InitConfiguration', bootstrapTokens: [{ token }], nodeRegistration, patches }
  await kubeadm(
    'node1',
    'init --upload-certs',
    { ...init, ...ownEndpoint('node1') },
    clusterConfiguration(net),
    KUBELET,
  )
  const admin = readFileSync(pathOn('node1', '/etc/kubernetes/admin.conf'), 'utf8')
  const kubeconfig = join(dir, 'kubeconfig')
  writeFileSync(kubeconfig, admin, { mode: 0o600 })
  for (const node of ALL_NODES) await sh(node, 'cat >/var/lib/kube-proxy.conf', { input: admin })

  const discovery = { bootstrapToken: { apiServerEndpoint: `${net}.0.2:6443`, token, unsafeSkipCAVerification: true } }
  const joining = { apiVersion, kind: 'JoinConfiguration', discovery, nodeRegistration, patches }
  async function joinAll(): Promise<void> {
    await Promise.all([
      ...CONTROL_NODES.slice(1).map((node) => kubeadm(node, 'join', { ...joining, controlPlane: ownEndpoint(node) })),
      ...WORKERS.map((node) => kubeadm(node, 'join', joining)),
    ])
    await kubectl(kubeconfig, ['wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=3m'], {
      timeoutMs: 200_000,
    })
  }
  return { kubeconfig, joinAll }
}
