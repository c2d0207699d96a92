/** Describes what a pause, a resume or an undo would do to a pool's members, so that the user can confirm the command. */

import { plural } from '../../../base/plural.ts'
import type { PoolFacts } from '../facts.ts'
import { gatherFacts } from '../gather-facts.ts'
import type { Member } from '../member.ts'
import type { PoolObserved } from '../observed.ts'
import type { History } from './history.ts'
import { currentRevision, describePause, describePin, findRevision, whyWithdrawn } from './history.ts'

/** Returns one sentence for each effect of a command. `after` is the revision history that the command would store. */
export function commandEffects(observed: PoolObserved, after: History, now: number): string[] {
  const { name } = observed.pool.metadata
  const facts = gatherFacts(observed, now)
  const { pause, pin } = facts.history
  const isResumed = pause !== undefined && after.pause === undefined
  const isRetried = isResumed && currentRevision(after)?.outcome === 'Failed'
  return [
    isRetried && `revision ${after.revision} has failed before, and the pool tries it again`,
    ...effectsOnMembers(facts, after),
    describePin(name, after),
    describePause(name, after),
    after.pin && !pin && 'Helm, Flux and Argo CD see the pool as failed while it is pinned',
  ].filter((effect) => typeof effect === 'string')
}

function effectsOnMembers({ by, withdrawn }: PoolFacts, after: History): string[] {
  const served = findRevision(after, after.pause?.problem ? undefined : after.pause?.revision) ?? currentRevision(after)
  const isOfAnother = ({ specHash }: Member): boolean => specHash !== served?.specHash
  const idle = Object.groupBy([...by.ready, ...withdrawn], (member) => whyWithdrawn(after, member) ?? 'offered')
  const { undone = [], paused = [], offered = [] } = idle
  const replaced = after.pause === undefined ? offered.filter(isOfAnother) : []
  const leased = by.leased.filter(isOfAnother)
  return [
    undone.length > 0 && `Kobe recycles ${plural(undone.length, 'idle member')} at once, even below the floor`,
    paused.length > 0 && `Kobe stops handing out ${plural(paused.length, 'idle member')} of later revisions`,
    replaced.length > 0 &&
      `the pool rolls to revision ${served?.number}, which replaces ${plural(replaced.length, 'idle member')}`,
    offered.length === 0
      ? 'no member is ready for a lease, so jobs wait for new ones'
      : `jobs can still lease ${plural(offered.length, 'ready member')}`,
    leased.length > 0 && `running jobs keep ${plural(leased.length, 'outdated member')}`,
  ].filter((effect) => typeof effect === 'string')
}
