/**
 * Turns the nodes of a test cluster into control nodes: each runs etcd and an API server from the static pods that kubeadm writes. They
 * form a separate control plane, and the kubelets keep reporting to the test cluster's control plane.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { kubernetesDir } from '../../../../scripts/assets/kubernetes.ts'
import { ok, run } from '../../run.ts'
import type { RealNodes } from './world.ts'

/** kubeadm is confined to this folder of the node, because /etc is shared with the outer machine. */
const ROOTFS = '/var/lib/kubeadm'
const PKI = 'etc/kubernetes/pki'

export async function startStackedControlPlane({ machines, node, cluster }: RealNodes, names: readonly string[]) {
  const bin = join(kubernetesDir()!, 'bin')
  const address = (name: string) => node(name)!.status!.addresses!.find(({ type }) => type === 'InternalIP')!.address
  const rootfs = (name: string) => join(machines.dir, name, ROOTFS)
  const manifest = (name: string, component: string) =>
    join(machines.dir, name, 'var/lib/kubelet/manifests', `${component}.yaml`)
  const etcdPki = join(rootfs(names[0]!), PKI, 'etcd')
  const apiVersion = 'kubeadm.k8s.io/v1beta4'
  const peers = { name: 'initial-cluster', value: names.map((name) => `${name}=https://${address(name)}:2380`).join() }
  for (const name of names) {
    mkdirSync(join(rootfs(name), PKI, 'etcd'), { recursive: true })
    if (name !== names[0])
      for (const file of ['ca.crt', 'ca.key']) cpSync(join(etcdPki, file), join(rootfs(name), PKI, 'etcd', file))
    const config = [
      {
        apiVersion,
        kind: 'InitConfiguration',
        nodeRegistration: { name, criSocket: 'unix:///unused' },
        localAPIEndpoint: { advertiseAddress: address(name), bindPort: 7443 },
      },
      {
        apiVersion,
        kind: 'ClusterConfiguration',
        kubernetesVersion: node(name)!.status!.nodeInfo!.kubeletVersion,
        etcd: { local: { extraArgs: [peers] } },
      },
    ]
    writeFileSync(join(rootfs(name), 'config.yaml'), config.map((one) => stringify(one)).join('---\n'))
    for (const phase of ['certs all', 'etcd local', 'control-plane apiserver'])
      await ok(join(bin, 'kubeadm'), [
        '--rootfs',
        rootfs(name),
        'init',
        'phase',
        ...phase.split(' '),
        '--config',
        '/config.yaml',
      ])
    for (const component of ['etcd', 'kube-apiserver']) {
      const pod = parse(readFileSync(join(rootfs(name), 'etc/kubernetes/manifests', `${component}.yaml`), 'utf8'))
      const [container] = pod.spec.containers
      for (const { hostPath } of pod.spec.volumes) hostPath.path = ROOTFS + hostPath.path
      // There is no registry, and the etcd at hand is older than the one kubeadm expects.
      container.image = 'busybox:1.35'
      container.command = container.command.filter((flag: string) => !/^--(feature-gates|watch-progress)/.test(flag))
      for (const probe of component === 'etcd' ? ['liveness', 'readiness', 'startup'] : [])
        container[`${probe}Probe`].httpGet.path = '/health'
      for (const [volume, path] of Object.entries({ sbin: bin, lib: '/lib', lib64: '/lib64' })) {
        pod.spec.volumes.push({ name: volume, hostPath: { path } })
        container.volumeMounts.push({ name: volume, mountPath: `/${volume}`, readOnly: true })
      }
      writeFileSync(manifest(name, component), stringify(pod))
    }
  }
  await cluster.kubectl(['label', 'node', ...names, 'node-role.kubernetes.io/control-plane='])
  const tls = [`--cacert=${etcdPki}/ca.crt`, `--cert=${etcdPki}/peer.crt`, `--key=${etcdPki}/peer.key`]
  return {
    manifest,
    /** Whether etcd commits a write through any of its members. */
    async hasQuorum(): Promise<boolean> {
      const endpoints = names.map((name) => `https://${address(name)}:2379`).join()
      return (
        (await run(join(bin, 'etcdctl'), [...tls, `--endpoints=${endpoints}`, '--command-timeout=3s', 'put', 'k', 'v']))
          .code === 0
      )
    },
  }
}
