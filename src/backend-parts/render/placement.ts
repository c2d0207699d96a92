/** Where in the host cluster the pods of a member run. */
import { Label } from '../../api/v1alpha1/labels.ts'
import { type Block, type PodInput, SERVER_ROLE, selectorOf } from './manifest.ts'

const HOSTNAME = 'kubernetes.io/hostname'

/** Fields of the pod spec of a server. */
export function serverPlacement(input: PodInput): Block {
  const podAntiAffinity = antiAffinity(input)
  return { ...nodeFields(input), ...affinity({ nodeAffinity: nodeAffinity(input), podAntiAffinity }) }
}

/** Fields of the pod spec of an agent. */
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

function nodeFields({ cluster }: PodInput): Block {
  const { selector, tolerations = [] } = cluster.placement?.node ?? {}
  return {
    ...(selector?.matchLabels === undefined ? {} : { nodeSelector: selector.matchLabels }),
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
