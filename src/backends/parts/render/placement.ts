/** Renders the node selectors, tolerations and affinities that decide where in the host cluster a member's pods run. */
import { Label } from '../../../api/v1alpha1/labels.ts'
import { type Block, type PodInput, SERVER_ROLE, selectorOf } from './manifest.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const OS_LABEL = 'kubernetes.io/os'
export const ARCH_LABEL = 'kubernetes.io/arch'
export const LINUX = { [OS_LABEL]: 'linux' }

/**
 * Returns the scheduling fields of a server's pod spec. `arch` is the CPU architecture of its image, and becomes a node
 * selector unless the pool has its own selector.
 */
export function serverPlacement(input: PodInput, arch?: string): Block {
  const podAntiAffinity = antiAffinity(input)
  return { ...nodeFields(input, arch), ...affinity({ nodeAffinity: nodeAffinity(input), podAntiAffinity }) }
}

/** Returns the scheduling fields of an agent's pod spec. */
export function agentPlacement(input: PodInput): Block {
  const { intraInstance } = input.cluster.placement ?? {}
  const podAffinity =
    intraInstance?.mode === 'SameHost'
      ? {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { labelSelector: { matchLabels: selectorOf(input, SERVER_ROLE) }, topologyKey: HOSTNAME },
          ],
        }
      : undefined
  return { ...nodeFields(input), ...affinity({ nodeAffinity: nodeAffinity(input), podAffinity }) }
}

function affinity(parts: Block): Block {
  const present = Object.entries(parts).filter(([, part]) => part !== undefined)
  return present.length === 0 ? {} : { affinity: Object.fromEntries(present) }
}

function nodeFields({ cluster, forFingerprint }: PodInput, arch?: string): Block {
  const { selector, tolerations = [] } = cluster.placement?.node ?? {}
  const wanted = selector === undefined && arch !== undefined ? { [ARCH_LABEL]: arch } : selector?.matchLabels
  const nodeSelector = forFingerprint ? wanted : { ...LINUX, ...wanted }
  return {
    ...(nodeSelector === undefined ? {} : { nodeSelector }),
    ...(tolerations.length === 0 ? {} : { tolerations }),
  }
}

function nodeAffinity({ cluster }: PodInput): Block | undefined {
  const matchExpressions = cluster.placement?.node?.selector?.matchExpressions ?? []
  if (matchExpressions.length === 0) return undefined
  return { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } }
}

/** Keeps a server away from the servers of other members. It does not separate the servers of one member. */
function antiAffinity({ name, cluster }: PodInput): Block | undefined {
  const spread = cluster.placement?.interInstance?.spread
  if (spread === undefined) return undefined
  const term = {
    labelSelector: {
      matchLabels: { [Label.role]: SERVER_ROLE },
      matchExpressions: [{ key: Label.cluster, operator: 'NotIn', values: [name] }],
    },
    topologyKey: spread.topologyKey,
  }
  return spread.strength === 'Required'
    ? { requiredDuringSchedulingIgnoredDuringExecution: [term] }
    : { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }] }
}
