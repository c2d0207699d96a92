/** The programs of the node image that Kobe starts: the kubelet, kube-proxy and `ctr`. */

import { execFile, spawn } from 'node:child_process'
import { existsSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Pki } from '../control-plane/index.ts'

export interface NodeAccess {
  readonly address: string
  /** Its serving certificate has the node's address. */
  readonly pki: Pki
  /** `identities.ts` lists the components. */
  kubeconfigOf(component: string): string
}

export const CLUSTER_DOMAIN = 'cluster.local'
export const CTR_IMAGES = ['--namespace=k8s.io', 'images']

/** If containerd does not start, the start script ends the container. */
export async function importPauseImage(): Promise<void> {
  while (!existsSync('/run/containerd/containerd.sock')) await pause(20)
  await promisify(execFile)('ctr', [...CTR_IMAGES, 'import', '/usr/share/pause.tar'])
}

export function startNodePrograms({ address, pki, kubeconfigOf }: NodeAccess, onExit: (cause: string) => void): void {
  const settings = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: { x509: { clientCAFile: file('ca.crt', pki.caCert) } },
    tlsCertFile: file('kubelet.crt', pki.servingCert),
    tlsPrivateKeyFile: file('kubelet.key', pki.servingKey),
    cgroupDriver: 'cgroupfs',
    // The API server's version has these on, and this kubelet would ignore their fields.
    featureGates: { EnvFiles: true, HostnameOverride: true, ContainerRestartRules: true },
    failCgroupV1: false,
    failSwapOn: false,
    oomScoreAdj: 0,
    clusterDNS: [address],
    clusterDomain: CLUSTER_DOMAIN,
    // The engine's own resolver may be on loopback, where pods cannot reach it.
    resolvConf: file('resolv.conf', `nameserver ${address}\nsearch ${searchDomains().join(' ')}\n`),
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
  for (const [program, args] of Object.entries(programs)) {
    const access = `--kubeconfig=${file(`${program}.kubeconfig`, kubeconfigOf(program))}`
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

/** An engine in a pod has those of its own cluster, which would lead to other Services here. */
function searchDomains(): string[] {
  const domains = /^search\s(.*)/m.exec(readFileSync('/etc/resolv.conf', 'utf8'))?.[1]?.match(/\S+/g) ?? []
  return domains.filter((domain) => !domain.endsWith(CLUSTER_DOMAIN))
}

export async function imagesOnNode(): Promise<string[]> {
  return (await promisify(execFile)('ctr', [...CTR_IMAGES, 'list', '--quiet'])).stdout.split('\n')
}

/** kube-proxy keeps running when the kernel refuses its rules. Returns the last such refusal in its log. */
export function refusalOfRules(): string | undefined {
  const refusals = readFileSync('/var/log/kube-proxy.log', 'utf8').match(
    /(?<="Failed to execute iptables-restore" err=).*(\n\t.*)*/g,
  )
  return refusals
    ?.at(-1)
    ?.replace(/^<|\s+/g, ' ')
    .trim()
    .slice(0, 400)
}
