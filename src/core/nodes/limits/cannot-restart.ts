/**
 * Predicts why a Job cannot restart or upgrade a node. This is checked before the cordon, because the Job would fail
 * only after the drain.
 */
import { DEFAULT_REBOOT_SETTINGS } from '../../../api/v1alpha1/provider-settings.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import type { RunFacts } from '../state/run-facts.ts'

/**
 * The remedy for each operating system on which a pod cannot use systemctl. Bottlerocket's SELinux policy forbids even
 * privileged pods to control systemd, and Talos has no systemd.
 */
const WITHOUT_SYSTEMCTL = {
  Bottlerocket: 'set provider.reboot.command to [apiclient, reboot]',
  Talos: 'use provider webhook',
}

const isVirtual = ({ labels = {}, taints = [] }: NodeFacts): boolean =>
  labels['eks.amazonaws.com/compute-type'] === 'fargate' ||
  labels['type'] === 'virtual-kubelet' ||
  taints.some(({ key }) => key === 'virtual-kubelet.io/provider')

export function cannotRestart(facts: RunFacts, { node }: ClusterNode): string | undefined {
  const { type } = facts.spec.provider
  if (node === undefined || (type !== 'reboot' && facts.profile.driver !== 'CommandLine')) return undefined
  if (isVirtual(node)) return 'it is a virtual node, which has no machine to restart'
  return type === 'reboot' ? whyNoJob(facts, node) : undefined
}

function whyNoJob(facts: RunFacts, node: NodeFacts): string | undefined {
  const { reboot = DEFAULT_REBOOT_SETTINGS } = facts.spec.provider
  const os = node.labels?.['kubernetes.io/os'] ?? 'linux'
  if (os !== 'linux')
    return `it runs ${os}, and provider reboot restarts only Linux: use \`kobe node maintain\` or provider webhook`
  const [system, remedy] = Object.entries(WITHOUT_SYSTEMCTL).find(([name]) => node.osImage?.startsWith(name)) ?? []
  const usesSystemctl = facts.profile.rollsGroups && reboot.command[0]?.endsWith('systemctl')
  return system && usesSystemctl ? `a pod cannot use systemctl on ${system}: ${remedy}` : undefined
}
