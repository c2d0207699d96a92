/** What the ledger expects of new nodes, recorded with the claim of their batch: their predecessors may be gone when they join. */

import type { Taint } from '../../../api/builtin/node.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/managed-cluster-status.ts'
import type { Surge } from '../../../api/v1alpha1/replacement-status.ts'
import { healthyDaemonSets } from '../../placement/daemons.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { inheritanceOf, lastingTaints } from '../state/inheritance.ts'
import { isInLedger, type Ledger, replacementRecordOf, surgeOf } from '../state/ledger.ts'
import type { RunFacts } from '../state/run-facts.ts'

export function withExpectations(facts: RunFacts, members: readonly ClusterNode[], { replacements, surges }: Ledger) {
  const { observed } = facts
  return {
    replacements: replacements?.map((replacement) => {
      const predecessor = members.find(({ name }) => name === replacement.replaces)
      if (predecessor === undefined) return replacement
      // A failed replacement passes on what it was to inherit, not the start-up taint that it is stuck with.
      const { labels, taints } = replacementRecordOf(observed, predecessor) ?? inheritanceOf(predecessor)
      return { ...replacement, ...(labels && { labels }), ...(taints && { taints }) }
    }),
    surges: surges?.map((surge) =>
      surge.group === members[0]?.group ? { ...surge, taints: taintsOfGroup(observed, surge) } : surge,
    ),
    daemonSets: daemonSetsBefore(facts, members),
  }
}

function taintsOfGroup(observed: NodesObserved, surge: Surge): Taint[] {
  const { group } = surge
  // A group with a surge of its own has new nodes before the first claim.
  const cluster = { ...observed.cluster, status: { ...observed.cluster.status, surges: [surge] } }
  const established = observed.members.filter((member) => member.group === group && !isInLedger({ cluster }, member))
  const taints = [
    ...(surgeOf(observed, group)?.taints ?? []),
    ...established.flatMap(({ node }) => lastingTaints(node)),
  ]
  return [...new Map(taints.map(({ key, effect }) => [`${key}:${effect}`, { key, effect }])).values()]
}

/**
 * The list outlives an operation whose ledger is still open. Otherwise the next operation would take a DaemonSet that fails on a
 * replacement for one that was unhealthy all along.
 */
function daemonSetsBefore({ observed, lock }: RunFacts, members: readonly ClusterNode[]): string[] | undefined {
  const { daemonSets: recorded, replacements, surges } = observed.cluster.status ?? {}
  const { scheduling } = observed
  if (scheduling === undefined) return recorded
  const stillAwaited = (lock.batches ?? replacements ?? surges) === undefined ? [] : (recorded ?? [])
  const everywhere = lock.batches === undefined ? healthyDaemonSets(scheduling) : []
  // In a large cluster, a DaemonSet nearly always has a pod somewhere that is not Ready.
  const nodes = scheduling.nodes.filter(({ metadata }) => members.some(({ name }) => name === metadata.name))
  const names = [...new Set([...stillAwaited, ...everywhere, ...healthyDaemonSets({ ...scheduling, nodes })])]
  return names.length === 0 ? undefined : names.slice(0, MAX_BATCH)
}
