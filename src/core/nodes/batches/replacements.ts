/** Makes `kobe node retire --replace` wait between batches until the retired nodes have been replaced. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { absentDaemons, awaitedDaemonSets } from '../availability/daemons.ts'
import { nodesOnTrial } from '../availability/proof/moved-pods.ts'
import { nameWithKind } from '../availability/workloads.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'

/** Returns a problem, which holds back the next batch, until each retired node has a replacement whose DaemonSet pods are Ready. */
export function replacementProblem(facts: RunFacts): Problem | undefined {
  if (facts.profile.fate !== 'Replaced' || facts.profile.launchesMachines || facts.batch !== undefined) return undefined
  const awaited = (facts.observed.retired ?? []).flatMap(({ name, awaitsReplacement: why }) =>
    why === undefined ? [] : `${name} has no replacement yet: ${why}`,
  )
  const causes = awaited.length > 0 ? awaited : unreadyDaemons(facts)
  return causes.length === 0 ? undefined : { reason: NodeReason.NoReplacement, message: someOf(causes) }
}

/**
 * Returns a message for each DaemonSet that is not Ready on a new node. It considers the DaemonSets that were recorded
 * in the lock, except those that were already unready on the last retired node.
 */
function unreadyDaemons(facts: RunFacts): string[] {
  const { sets = [], nodes = [] } = (facts.requires.readyPods && facts.lock.daemons) || {}
  const awaited = awaitedDaemonSets(facts).filter(
    ({ metadata: { uid } }) => sets.includes(uid) && !nodes.at(-1)?.unready?.includes(uid),
  )
  return [...nodesOnTrial(facts)].flatMap((name) =>
    absentDaemons(facts, name, awaited).map(
      (set) => `${nameWithKind('DaemonSet', set)} is not Ready on the new node ${name}`,
    ),
  )
}
