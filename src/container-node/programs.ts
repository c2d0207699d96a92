/** The programs of the node image that Kobe starts: the kubelet, kube-proxy and `ctr`. */
import { execFile, spawn } from 'node:child_process'
import { existsSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { CLUSTER_DOMAIN, type NodeAccess } from './api-server.ts'

export const CTR_IMAGES = ['--namespace=k8s.io', 'images']

/** If containerd does not start, the start script ends the container. */
export async function importPauseImage(): Promise<void> {
  while (!existsSync('/run/containerd/containerd.sock')) await pause(20)
  await promisify(execFile)('ctr', [...CTR_IMAGES, 'import', '/usr/share/pause.tar'])
}

export function startNodePrograms({ address, pki, kubeconfig }: NodeAccess, onExit: (cause: string) => void): void {
  const settings = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: { x509: { clientCAFile: file('ca.crt', pki.caCert) } },
    tlsCertFile: file('kubelet.crt', pki.servingCert),
    tlsPrivateKeyFile: file('kubelet.key', pki.servingKey),
    cgroupDriver: 'cgroupfs',
    failCgroupV1: false,
    failSwapOn: false,
    oomScoreAdj: 0,
    clusterDNS: [address],
    clusterDomain: CLUSTER_DOMAIN,
    // The engine's own resolver may be on loopback, where pods cannot reach it.
    resolvConf: file('resolv.conf', `nameserver ${address}\n`),
    // A loaded image could not be pulled again.
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'nodefs.available': '0%', 'imagefs.available': '0%' },
  }
  const programs = {
    kubelet: [`--config=${file('kubelet.json', JSON.stringify(settings))}`, `--node-ip=${address}`],
    // The size of the connection table belongs to the whole kernel.
    'kube-proxy': [
      '--cluster-cidr=10.244.0.0/24',
      '--conntrack-max-per-core=0',
      '--conntrack-min=0',
      '--oom-score-adj=0',
    ],
  }
  const access = `--kubeconfig=${file('kubeconfig', kubeconfig)}`
  for (const [program, args] of Object.entries(programs)) {
    const path = `/var/log/${program}.log`
    const output = openSync(path, 'a')
    // The proxy variables are only for containerd's pulls.
    const child = spawn(program, [access, ...args], {
      env: { PATH: '/usr/sbin:/usr/bin' },
      stdio: ['ignore', output, output],
    })
    child.on('exit', (code, signal) =>
      onExit(`${program} exited with ${signal ?? code}: ${readFileSync(path, 'utf8').trim().split('\n').at(-1)}`),
    )
  }
}

function file(name: string, text: string): string {
  writeFileSync(`/run/${name}`, text, { mode: 0o600 })
  return `/run/${name}`
}
