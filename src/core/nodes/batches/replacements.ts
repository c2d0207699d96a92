/** Makes an operation wait between batches until each node that it has given up has a replacement in service. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { missingDaemons } from '../../placement/daemons.ts'
import { awaitedDaemonSets } from '../availability/daemons.ts'
import { targetNodes } from '../availability/proof/targets.ts'
import { isWork } from '../limits/work.ts'
import { isCordonedReplacement } from '../state/ledger.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'

/** Returns a problem, which holds back the next batch and the operation's success, while a replacement is not in service. */
export function replacementProblem(facts: RunFacts): Problem | undefined {
  if (facts.profile.fate !== 'Replaced' || facts.batch !== undefined) return undefined
  const causes = facts.profile.launchesMachines ? cordonedReplacements(facts) : awaitedReplacements(facts)
  return causes.length === 0 ? undefined : { reason: NodeReason.NoReplacement, message: someOf(causes) }
}

/** Returns the retired nodes that have no replacement yet, and the replacements that lack a DaemonSet's pod. */
export function nodesAwaitingReplacement(facts: RunFacts): string[] {
  if (facts.profile.fate !== 'Replaced' || facts.profile.launchesMachines) return []
  const retired = (facts.observed.retired ?? []).filter(({ awaitsReplacement }) => awaitsReplacement !== undefined)
  return [...retired.map(({ name }) => name), ...nodesLackingDaemons(facts).map(({ node }) => node)]
}

/** A rotation replaces a machine again if it has a defect, so only a cordon needs the user. */
const cordonedReplacements = (facts: RunFacts): string[] =>
  facts.observed.members
    .filter((member) => isCordonedReplacement(facts.observed, member) && !isWork(facts, member))
    .map(({ name }) => `the new node ${name} is cordoned: uncordon it, or terminate its machine`)

/** Describes the retired nodes that have no replacement yet, or else the DaemonSets that are not Ready on a new node. */
function awaitedReplacements(facts: RunFacts): string[] {
  const awaited = (facts.observed.retired ?? []).flatMap(({ name, awaitsReplacement: why }) =>
    why === undefined ? [] : `${name} has no replacement yet: ${why}`,
  )
  if (awaited.length > 0) return awaited
  return nodesLackingDaemons(facts).flatMap(({ node, sets }) =>
    sets.map((name) => `DaemonSet ${name} is not Ready on the new node ${node}`),
  )
}

/** Returns the new nodes on which DaemonSets are not Ready. DaemonSets that were already unready on the last retired node do not count. */
function nodesLackingDaemons(facts: RunFacts): { node: string; sets: string[] }[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined) return []
  const { sets = [], nodes = [] } = (facts.requires.readyPods && facts.lock.daemons) || {}
  const names = awaitedDaemonSets(facts)
    .filter(({ metadata: { uid } }) => sets.includes(uid) && !nodes.at(-1)?.unready?.includes(uid))
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)
  return [...targetNodes(facts)]
    .map((node) => ({ node, sets: missingDaemons(scheduling, node, names) }))
    .filter((one) => one.sets.length > 0)
}
