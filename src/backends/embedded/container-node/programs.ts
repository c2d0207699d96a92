/**
 * Writes the settings of a node's programs, such as the kubelet, and reads their logs. The node's start script runs
 * each program as soon as its arguments file is written.
 */

import { createReadStream, globSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { text as streamText } from 'node:stream/consumers'
import { LOG_CUT, MACHINE_LABEL, type ProgramLog } from '../../../api/node-api.ts'
import { writeWholeSync } from '../../../net/write-file.ts'
import { CLUSTER_DOMAIN, type Cluster, type Machine, type NodeControlPlane } from './cluster.ts'
import { DELAY_PORT } from './workers/endpoint-delay.ts'

export type Flags = Readonly<Record<string, string | number | boolean>>

export const CONTROL_ROLE = 'node-role.kubernetes.io/control-plane'
/** The folder for volume plugins. The default is under `/usr`, which is read-only on a worker. */
export const VOLUME_PLUGINS = '/var/lib/kubelet/volume-plugins'
const LOG_BYTES = 32 * 1024
/**
 * The kube-proxy flags that make the control node treat every caller as cluster-internal. Callers outside the container
 * reach only the control node, which would drop their calls to a worker's pod under `externalTrafficPolicy: Local`.
 * kube-proxy sends internal calls to the pods of any node. The pod still sees the caller's address, and its reply
 * returns through the control node.
 * In iptables, `+` matches every interface. The range 0.0.0.0/0 would mean the same, but iptables fails on the rule
 * that negates it.
 */
const ALL_CALLERS_ARE_INTERNAL: Flags = { 'detect-local-mode': 'BridgeInterface', 'pod-bridge-interface': '+' }

/**
 * Writes a file into a node's settings folder, and returns its path as the node's programs see it. The write is atomic,
 * because a program may be watching for the file.
 */
export function writeSetting({ settings }: Machine, name: string, text: string): string {
  mkdirSync(settings, { recursive: true, mode: 0o700 })
  writeWholeSync(join(settings, name), text, { isTransient: true })
  return `/run/kobe/${name}`
}

/**
 * Writes a program's arguments, which makes the node's start script run it. The pool's own arguments come first,
 * because the first of several `--service-account-issuer` flags is the one that signs tokens.
 */
export function startProgram(machine: Machine, program: string, flags: Flags, ofPool: readonly string[] = []): void {
  const args = [...ofPool, ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)]
  writeSetting(machine, `${program}.args`, args.map((arg) => `${arg}\n`).join(''))
}

/**
 * Returns the pool's `--feature-gates` arguments. All Kubernetes programs get them, because most features need their
 * gate in several programs.
 */
export const featureGatesOf = ({ record }: Cluster): string[] =>
  record.node?.serverArgs?.filter((arg) => arg.startsWith('--feature-gates=')) ?? []

export async function startNodePrograms(cluster: Cluster, machine: Machine, plane: NodeControlPlane): Promise<void> {
  const accessOf = async (program: string): Promise<string> =>
    writeSetting(machine, `${program}.kubeconfig`, await plane.kubeconfigOf(program, machine))
  const start = (program: string, flags: Flags): void => startProgram(machine, program, flags, featureGatesOf(cluster))
  start('kubelet', {
    kubeconfig: await accessOf('kubelet'),
    config: writeSetting(machine, 'kubelet.json', JSON.stringify(kubeletSettings(cluster, machine))),
    'node-ip': machine.address,
    'node-labels': `${MACHINE_LABEL}=${machine.index === 0 ? 'control' : 'worker'}`,
  })
  if (cluster.isUpstream) writeSetting(machine, 'kube-proxy.rules', rejectUnknownServices(cluster))
  start('kube-proxy', {
    kubeconfig: await accessOf('kube-proxy'),
    ...(cluster.workers.length > 0 && { master: `https://${cluster.control.address}:${DELAY_PORT}` }),
    'cluster-cidr': machine.podRange,
    ...(cluster.workers.length > 0 && machine.index === 0 && ALL_CALLERS_ARE_INTERNAL),
    // kube-proxy must not resize the conntrack table, because its size is a setting of the whole kernel and not of this container.
    'conntrack-max-per-core': 0,
    'conntrack-min': 0,
    'oom-score-adj': 0,
  })
}

/**
 * Returns iptables rules that reject packets for Services which kube-proxy does not know yet. Such a packet would
 * otherwise leave the node and stay in the conntrack table for two minutes. A later call from the same source port
 * would follow that entry past kube-proxy's rules, and fail. A rejected packet leaves no entry.
 */
const rejectUnknownServices = ({ services }: Cluster): string =>
  ['*filter', ...['OUTPUT', 'FORWARD'].map((chain) => `-A ${chain} -d ${services.cidr} -j REJECT`), 'COMMIT\n'].join(
    '\n',
  )

function kubeletSettings({ control: { address }, pki, isUpstream, workers }: Cluster, machine: Machine): object {
  const file = (name: string, text: string): string => writeSetting(machine, name, text)
  return {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: { x509: { clientCAFile: file('ca.crt', pki.caCert) } },
    tlsCertFile: file('kubelet.crt', pki.servingCert),
    tlsPrivateKeyFile: file('kubelet.key', pki.servingKey),
    cgroupDriver: 'cgroupfs',
    // Kobe's own API server implements a Kubernetes version that has these gates on. Without them, this kubelet would ignore their fields.
    featureGates: isUpstream ? {} : { EnvFiles: true, HostnameOverride: true, ContainerRestartRules: true },
    registerWithTaints: machine.index === 0 && workers.length > 0 ? [{ key: CONTROL_ROLE, effect: 'NoSchedule' }] : [],
    volumePluginDir: VOLUME_PLUGINS,
    failCgroupV1: false,
    failSwapOn: false,
    oomScoreAdj: 0,
    clusterDNS: [address],
    clusterDomain: CLUSTER_DOMAIN,
    // Pods get the control node as their resolver, because the engine's own resolver may be on loopback, where pods cannot reach it.
    resolvConf: file('resolv.conf', `nameserver ${address}\nsearch ${searchDomains().join(' ')}\n`),
    // Image garbage collection is off, because an image from `kobe load` could not be pulled again.
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'nodefs.available': '0%', 'imagefs.available': '0%' },
  }
}

/**
 * Returns the container's DNS search domains, except those under `cluster.local`. An engine that runs in a pod has the
 * domains of its own cluster, which would resolve to the wrong Services here.
 */
function searchDomains(): string[] {
  const domains = /^search\s(.*)/m.exec(readFileSync('/etc/resolv.conf', 'utf8'))?.[1]?.match(/\S+/g) ?? []
  return domains.filter((domain) => !domain.endsWith(CLUSTER_DOMAIN))
}

/** Returns the last whole lines of each program's log. */
export async function logsOf({ name: node, root }: Machine): Promise<ProgramLog[]> {
  const read = async (path: string): Promise<ProgramLog> => {
    const start = Math.max(0, statSync(path).size - LOG_BYTES)
    const tail = await streamText(createReadStream(path, { start }))
    return {
      node,
      program: basename(path, '.log'),
      text: start > 0 ? tail.replace(/.*/, `[${LOG_CUT}]`) : tail,
    }
  }
  return await Promise.all(globSync(join(root, 'var/log/{containerd,etcd,kobe,kube*}.log')).map(read))
}

/**
 * Returns the last iptables-restore error in kube-proxy's log, if any. The log is searched because kube-proxy keeps
 * running when the kernel refuses its rules.
 */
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
