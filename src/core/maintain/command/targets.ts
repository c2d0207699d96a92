/** Decides which nodes a command may run for, and fills in the command's placeholders and environment variables. */
import type { Node } from '../../../api/builtin/node.ts'
import { isControlNode } from '../../../api/node-facts.ts'
import { currentBootId } from '../turns/node-changes.ts'

export interface Surroundings {
  /** The names and addresses of the machine that runs Kobe. */
  readonly own: readonly string[]
  readonly ownBootId: string | undefined
  /** The API server's host in the kubeconfig, and the addresses that it resolves to. */
  readonly server: { readonly host: string; readonly addresses: readonly string[] }
}

const RUNS_KOBE = 'Kobe is running on it; maintain it from another machine'

const namesOf = ({ metadata, status }: Node): string[] =>
  [metadata.name, ...(status?.addresses ?? []).map(({ address }) => address)].map((name) => name.toLowerCase())

/** Returns the nodes that Kobe runs on. */
export function ownNodesOf(nodes: readonly Node[], { own, ownBootId }: Surroundings): string[] {
  // The boot ID identifies Kobe's own node even from inside a pod. It is trusted only if one node matches, because
  // nodes that are containers all share the boot ID of their host.
  const sameKernel = nodes.filter((node) => currentBootId(node) === ownBootId)
  const isOwn = (node: Node): boolean =>
    own.some((name) => namesOf(node).includes(name.toLowerCase())) ||
    (sameKernel.length === 1 && sameKernel[0] === node)
  return nodes.filter(isOwn).map(({ metadata }) => metadata.name)
}

/**
 * Returns the nodes that a run must leave out because it would cut itself off: the node that Kobe runs on, and a
 * control node that is the kubeconfig's only API server. The map gives the reason for each node name.
 */
export function untouchableNodes(nodes: readonly Node[], surroundings: Surroundings): Map<string, string> {
  const own = ownNodesOf(nodes, surroundings)
  const servers = nodes.filter((node) => isServer(node, surroundings.server))
  const whyNot = (node: Node): string | undefined => {
    if (own.includes(node.metadata.name)) return RUNS_KOBE
    return servers.length === 1 && servers[0] === node
      ? "it is the kubeconfig's only server; maintain it through a load balancer or another control node"
      : undefined
  }
  return new Map(nodes.flatMap((node) => [whyNot(node) ?? []].flat().map((why) => [node.metadata.name, why] as const)))
}

const isServer = (node: Node, { host, addresses }: Surroundings['server']): boolean =>
  isControlNode(node) && [host, ...addresses].some((name) => namesOf(node).includes(name))

export interface CommandValues {
  readonly node: string
  /** The node's preferred address, or an empty string if it reports none. */
  readonly address: string
  /** The node's provider ID, or an empty string if it has none. It is set only for the command of `kobe node retire`. */
  readonly providerId?: string
}

const ADDRESS_TYPES = ['InternalIP', 'ExternalIP', 'InternalDNS', 'ExternalDNS', 'Hostname']

export function valuesOf({ metadata, spec, status }: Node, retires = false): CommandValues {
  const [first] = ADDRESS_TYPES.flatMap((wanted) => status?.addresses?.filter(({ type }) => type === wanted) ?? [])
  return { node: metadata.name, address: first?.address ?? '', ...(retires && { providerId: spec?.providerID ?? '' }) }
}

/** Matches a host name, an IPv4 address or an IPv6 address. */
const PLAIN = /^(?:[a-z0-9][a-z0-9.-]{0,252}|[0-9a-f]{0,4}:[0-9a-f]{0,4}:[0-9a-f:.]{1,39})$/i

const PLAIN_MACHINE = /^[a-z0-9][\w.-]{0,252}$/i
const PLAIN_PROVIDER_ID = /^[a-z0-9][\w.:/-]{0,1023}$/i

const machineOf = (providerId: string): string => providerId.slice(providerId.lastIndexOf('/') + 1)

function machineProblem({ node, providerId }: CommandValues, command: readonly string[]): string | undefined {
  if (providerId === undefined || !command.some((word) => word.includes('{machine}'))) return undefined
  if (providerId === '') return `${node} has no provider ID, which {machine} needs`
  return PLAIN_MACHINE.test(machineOf(providerId))
    ? undefined
    : `${node} reports the provider ID ${JSON.stringify(providerId)}, whose last part is not a plain name`
}

/** Returns the environment variables for the node's command. A provider ID with unsafe characters is replaced by an empty string. */
export const variablesOf = ({ node, address, providerId }: CommandValues): Record<string, string> => ({
  KOBE_NODE: node,
  KOBE_NODE_ADDRESS: address,
  ...(providerId !== undefined && { KOBE_NODE_PROVIDER_ID: PLAIN_PROVIDER_ID.test(providerId) ? providerId : '' }),
})

/**
 * Returns a message if a value of the node is missing or unsafe to put into the command. A kubelet writes its own
 * addresses and provider ID, so a compromised node could otherwise pass an option to ssh, or code to a remote shell.
 */
export const valuesProblem = (values: CommandValues, command: readonly string[]): string | undefined =>
  nameProblem(values, command) ?? machineProblem(values, command)

function nameProblem({ node, address }: CommandValues, command: readonly string[]): string | undefined {
  if (!PLAIN.test(node)) return `${JSON.stringify(node)} is not a plain node name`
  if (address === '') return command.some((word) => word.includes('{address}')) ? `${node} has no address` : undefined
  return PLAIN.test(address) ? undefined : `${node} reports ${JSON.stringify(address)}, which is not a plain address`
}

export const withValues = (command: readonly string[], { node, address, providerId }: CommandValues): string[] =>
  command
    .map((word) => word.replaceAll('{node}', node).replaceAll('{address}', address))
    .map((word) => (providerId === undefined ? word : word.replaceAll('{machine}', machineOf(providerId))))

export const hasPlaceholder = (word: string): boolean => /\{(node|address)\}/.test(word)
