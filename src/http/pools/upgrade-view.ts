/** Renders a pool's history, the state of its upgrade, and the result of a command. */

import { hash } from 'node:crypto'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType } from '../../api/v1alpha1/conditions.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { heldBy } from '../../core/instance/holder.ts'
import { whyTemplateUnknown } from '../../core/lease/current-template.ts'
import type { PoolFacts } from '../../core/pool/facts.ts'
import { gatherFacts } from '../../core/pool/gather-facts.ts'
import type { Member } from '../../core/pool/member.ts'
import type { PoolObserved } from '../../core/pool/observed.ts'
import { commandEffects } from '../../core/pool/revisions/command-effects.ts'
import type { Accepted } from '../../core/pool/revisions/commands.ts'
import {
  currentRevision,
  describePause,
  describePin,
  describeReapplied,
  hasUnobservedChange,
  isFailedRevision,
  revisionOfMember,
} from '../../core/pool/revisions/history.ts'
import { describeChanges } from '../../core/pool/spec-change.ts'
import { conditionView, stalledView } from './pool-view.ts'
import type { CommandPreview, CommandResult, RevisionView, UpgradeView } from './upgrade-schema.ts'

export function historyView({ pool: { status }, templates }: PoolObserved): RevisionView[] {
  return (status?.revisions ?? []).map((revision) => ({
    ...revision,
    changes: describeChanges(revision),
    current: revision.number === status?.revision,
    stored: templates.digests.includes(revision.template),
  }))
}

/**
 * Returns the state of a pool's upgrade. The revision is computed from the current template. The result comes from the
 * pool's status, and is `Progressing` until the operator has seen that template.
 */
export function upgradeView(
  observed: PoolObserved,
  mayName: (lease: ClusterLease) => boolean,
  now: number,
): UpgradeView {
  const { pool, specHash } = observed
  const facts = gatherFacts(observed, now)
  const { history, by, options } = facts
  const { name } = pool.metadata
  const current = specHash.state === 'known' ? currentRevision(history) : undefined
  const isObserved =
    pool.status?.conditions !== undefined &&
    !hasUnobservedChange(pool) &&
    history.revision === pool.status.revision &&
    (current === undefined) === (whyTemplateUnknown(pool) !== undefined)
  return omitUndefined({
    name,
    revision: current?.number,
    template: current?.template,
    gates: current?.gates,
    ...(isObserved
      ? resultOf(facts)
      : { state: 'Progressing', message: 'the operator has not seen this template yet' }),
    changes: current ? describeChanges(current) : [],
    notice: isObserved ? conditionView(pool, ConditionType.Notice) : undefined,
    undoTo: facts.trial?.undoTo,
    reapplied: current?.reapplied && describeReapplied(current.number, current.reapplied),
    pinned: describePin(name, history),
    paused: describePause(name, history),
    ready: by.ready.length,
    floor: options.floor,
    members: membersByRevision(facts),
    holders: holdersOf(facts, mayName),
  })
}

function resultOf(facts: PoolFacts): Pick<UpgradeView, 'state' | 'message' | 'reason'> {
  const { pool, specHash } = facts.observed
  const { outcome, number } = currentRevision(pool.status) ?? {}
  const stalled = stalledView(pool)
  if (stalled && !isFailedRevision(stalled.reason)) return { state: 'Stalled', ...stalled }
  if (specHash.state !== 'known') return { state: 'Progressing', message: specHash.message }
  if (outcome === 'Failed')
    return { state: outcome, message: pool.status?.trial?.failure ?? `revision ${number} cannot be built` }
  if (outcome === 'Untried')
    return { state: outcome, message: 'the pool needs no member or has no place for one, so the next job tries it' }
  if (outcome === 'Complete') return { state: outcome, message: 'it has worked, and no idle member is outdated' }
  return {
    state: pool.status?.upgrade && facts.options.maxRecycling === 0 ? 'Paused' : 'Progressing',
    message: progressOf(facts),
  }
}

function progressOf({ by, proof }: PoolFacts): string {
  if (proof.triesGates) return `no member has passed the edited readiness gates yet, ${by.ready.length} ready`
  const outdated = by.ready.filter(({ drifted }) => drifted).length
  return `idle members: ${by.ready.length - outdated} new, ${outdated} old, ${by.creating.length} starting`
}

const numberOf = ({ history, observed }: PoolFacts, member: Member): number | undefined =>
  revisionOfMember({ ...observed.pool.status, ...history }, member)?.number

function membersByRevision(facts: PoolFacts): UpgradeView['members'] {
  const { ready, leased, creating } = facts.by
  const groups = { ready, leased, creating: creating.filter(({ specHash }) => specHash), withdrawn: facts.withdrawn }
  const rows = new Map<number | undefined, UpgradeView['members'][number]>()
  for (const column of ['ready', 'leased', 'creating', 'withdrawn'] as const) {
    for (const [revision, { length }] of Map.groupBy(groups[column], (member) => numberOf(facts, member)))
      rows.set(
        revision,
        omitUndefined({
          revision,
          ready: 0,
          leased: 0,
          creating: 0,
          withdrawn: 0,
          ...rows.get(revision),
          [column]: length,
        }),
      )
  }
  return [...rows.values()].sort((left, right) => (right.revision ?? 0) - (left.revision ?? 0))
}

function holdersOf(facts: PoolFacts, mayName: (lease: ClusterLease) => boolean): UpgradeView['holders'] {
  const leases = new Map(facts.observed.leases.map((lease) => [heldBy(lease), lease]))
  return facts.by.leased.flatMap((member) => {
    const lease = leases.get(member.uid)
    if (lease === undefined || !member.drifted) return []
    return omitUndefined<UpgradeView['holders'][number]>({
      member: member.name,
      revision: numberOf(facts, member),
      lease: lease.metadata.name,
      holder: mayName(lease) ? lease.spec.requester.identity : undefined,
      expiresAt: lease.status?.expiresAt,
    })
  })
}

export const commandResult = (name: string, { message, warnings = [] }: Accepted): CommandResult => ({
  name,
  message: `Pool ${name} ${message}`,
  warnings: [...warnings],
})

export const commandPreview = (observed: PoolObserved, accepted: Accepted, now: number): CommandPreview => ({
  ...commandResult(observed.pool.metadata.name, accepted),
  effects: commandEffects(observed, accepted.history, now),
  digest: commandDigest(observed, accepted),
})

/**
 * Returns a digest of what a user approves in a command's preview. Members, outcomes and counts of jobs are left out,
 * because they change all the time in a busy pool.
 */
export function commandDigest({ pool: { metadata } }: PoolObserved, { history, message }: Accepted): string {
  const { revision, revisions = [], restart, pin, pause } = history
  const { number, template, gates } = revisions.at(-1) ?? {}
  const agreed = {
    uid: metadata.uid,
    generation: metadata.generation,
    message,
    revision,
    latest: { number, template, gates },
    restart,
    pin: pin && { ...pin, since: undefined },
    paused: pause?.revision,
  }
  return hash('sha256', canonicalJson(agreed)).slice(0, 16)
}
