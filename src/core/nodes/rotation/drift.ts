/** How a cluster differs from its target, and which operation removes each difference. */
import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { refusal, settingsRefusal } from '../cluster/claim-cluster.ts'
import { pickBatch, workOf } from '../limits/pick-batch.ts'
import { named, type Problem, preflight } from '../limits/preflight.ts'
import type { Member } from '../model.ts'
import { spent } from '../run/plan-next.ts'
import { outOfDate, type ReplacementTarget, replacementReasons } from '../settings/out-of-date.ts'
import { isBehind } from '../upgrade/version.ts'
import { dryRun } from './dry-run.ts'
import type { RotationObserved } from './model.ts'
import type { OperationOptions } from './rotate-request.ts'

export interface Drift {
  readonly cause: 'version' | 'image' | 'age' | 'settings'
  readonly members: readonly Member[]
  readonly remedy: OperationOptions
}

/** In the order of their remedies. A replacement also applies the settings, so it goes before a restart. */
export function findDrift({ cluster, members, capabilities }: RotationObserved, now: number): Drift[] {
  const { version, maxNodeAge = '' } = cluster.spec.policy
  const settings = new Map(cluster.spec.nodeGroups.map((group) => [group.name, group.settings]))
  const wanted = ({ group }: Member) => settings.get(group) ?? {}
  const maxAgeMs = parseDuration(maxNodeAge)
  const createdBefore = maxAgeMs === undefined ? undefined : formatTimestamp(now - maxAgeMs)
  const outdated = (target: (member: Member) => ReplacementTarget) =>
    members.filter((member) => replacementReasons(member, target(member)).length > 0)
  const behind = members.filter((member) => version !== undefined && isBehind(member, version))
  const replace = omitUndefined<OperationOptions>({ type: 'Rollout', strategy: 'Replace', createdBefore })
  const upgrade = omitUndefined<OperationOptions>({
    ...(capabilities.upgrade ? { type: 'Upgrade' } : replace),
    version,
  })
  const drifts: Drift[] = [
    { cause: 'version', members: behind, remedy: upgrade },
    {
      cause: 'image',
      members: outdated((member) => ({ settings: omitUndefined({ image: wanted(member).image }) })),
      remedy: replace,
    },
    {
      cause: 'age',
      members: outdated(() => ({ settings: {}, createdBefore: parseTimestamp(createdBefore) })),
      remedy: replace,
    },
    {
      cause: 'settings',
      members: members.filter((member) => outOfDate(member.machine, wanted(member)).length > 0),
      remedy: capabilities.restart ? { type: 'Rollout', strategy: 'Restart' } : replace,
    },
  ]
  return drifts.filter((drift) => drift.members.length > 0)
}

export const describeDrift = (drifts: readonly Drift[]): string =>
  drifts.map(({ cause, members }) => `${cause} drift on ${named(members)}`).join('; ')

/** Why the remedy would be refused, change nothing or wait for health. It is not started then. */
export function obstacle(observed: RotationObserved, { remedy }: Drift, now: number): Problem | undefined {
  const facts = dryRun(observed, remedy, now)
  const refused = refusal(facts.observed) ?? settingsRefusal(facts.observed)
  if (refused !== undefined) return refused
  const work = workOf(facts)
  const pick = pickBatch(facts, work)
  if (pick !== undefined) return [...preflight(facts, pick.members), ...spent(pick)][0]
  const [first] = work.leftOut
  return first && { reason: first.reason, message: `${first.name} is left out: ${first.message}` }
}
