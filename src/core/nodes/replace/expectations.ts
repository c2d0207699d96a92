/**
 * Records which labels, taints, resources and DaemonSets the new nodes of a rotation are expected to have. They are stored when
 * the batch starts, because the old nodes may be gone by the time the new ones join.
 */

import type { Taint } from '../../../api/builtin/node.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/batch-status.ts'
import type { Replacement, Surge } from '../../../api/v1alpha1/replacement-status.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { healthyDaemonSets } from '../../placement/daemons.ts'
import { CORDON_TAINT } from '../../placement/taints.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { inheritanceOf, lastingTaints } from '../state/inheritance.ts'
import { isInLedger, type Ledger, replacementRecordOf, surgeOf } from '../state/ledger.ts'
import { offerBefore } from '../state/offer.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { bounded } from '../state/stored-lists.ts'

export function withExpectations(facts: RunFacts, members: readonly ClusterNode[], { replacements, surges }: Ledger) {
  const { observed } = facts
  return {
    replacements: replacements?.map((replacement) => {
      const predecessor = members.find(({ name }) => name === replacement.replaces)
      if (predecessor === undefined) return replacement
      // If the old node is itself a failed replacement, it passes on what it was meant to inherit, and not the start-up
      // taint that it is stuck with.
      const record = replacementRecordOf(observed, predecessor)
      const { labels, taints } = record ?? inheritanceOf(predecessor)
      const expected = taints && [...taints, ...(record ? [] : foreignCordonOf([predecessor]))]
      const offer = record ? record.offer : offerBefore(observed.scheduling, predecessor.node)
      return { ...replacement, ...omitUndefined<Partial<Replacement>>({ labels, taints: expected, offer }) }
    }),
    surges: surges?.map((surge) =>
      surge.group === members[0]?.group ? withOldNodes(observed, surge, members) : surge,
    ),
    daemonSets: daemonSetsBefore(facts, members),
  }
}

/** Returns the cordon's taint if somebody else has cordoned one of these nodes, so that its replacement may be cordoned too. */
const foreignCordonOf = (members: readonly ClusterNode[]): Taint[] =>
  members.some(({ node }) => node?.cordon === 'foreign' && node.suspect === undefined) ? [CORDON_TAINT] : []

function withOldNodes(observed: NodesObserved, surge: Surge, members: readonly ClusterNode[]): Surge {
  const { group } = surge
  // A group that surges by itself already has new nodes before its first batch is stored. The surge is applied here, so
  // that those nodes do not count as established.
  const cluster = { ...observed.cluster, status: { ...observed.cluster.status, surges: [surge] } }
  const established = observed.members.filter((member) => member.group === group && !isInLedger({ cluster }, member))
  const going = members.filter((member) => established.includes(member))
  const taints = [
    ...(surgeOf(observed, group)?.taints ?? []),
    ...established.flatMap(({ node }) => lastingTaints(node)),
    ...foreignCordonOf(going),
  ]
  return omitUndefined<Surge>({
    ...surge,
    taints: [...new Map(taints.map(({ key, effect }) => [`${key}:${effect}`, { key, effect }])).values()],
    offer: surgeOf(observed, group)?.offer ?? offerBefore(observed.scheduling, going[0]?.node),
  })
}

/**
 * Returns the DaemonSets that were healthy before the batch, and must therefore become Ready on its new nodes. The
 * stored list carries over to the next operation while replacements are still outstanding. Otherwise, if a DaemonSet
 * failed on a replacement, that operation would assume that it had been unhealthy all along.
 */
function daemonSetsBefore({ observed, lock }: RunFacts, members: readonly ClusterNode[]): string[] | undefined {
  const { daemonSets: recorded, replacements, surges } = observed.cluster.status ?? {}
  const { scheduling } = observed
  if (scheduling === undefined) return recorded
  const stillAwaited = (lock.batches ?? replacements ?? surges) === undefined ? [] : (recorded ?? [])
  const everywhere = lock.batches === undefined ? healthyDaemonSets(scheduling) : []
  // DaemonSets are also judged on the batch's nodes alone, because in a large cluster nearly every DaemonSet has an unready pod somewhere.
  const nodes = scheduling.nodes.filter(({ metadata }) => members.some(({ name }) => name === metadata.name))
  const onBatch = healthyDaemonSets({ ...scheduling, nodes })
  return bounded([...new Set([...stillAwaited, ...everywhere, ...onBatch])], MAX_BATCH)
}
