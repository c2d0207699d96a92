/** Reports addons whose workloads do not start in members of the current template, and addon fields that have no effect. */
import type { UnstartedWorkload } from '../../api/v1alpha1/cluster-instance.ts'
import type { Addon } from '../../api/v1alpha1/cluster-template.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'
import { awaitedWorkloads, describeAddon, holdsForAddons } from './addon-workloads.ts'
import type { PoolFacts } from './facts.ts'
import type { Member } from './member.ts'
import { isFailing } from './proof.ts'
import { withUndo } from './revisions/notices.ts'

interface FailingWorkload {
  /** It is absent if jobs have taken the members in which the workload was seen to fail. */
  readonly member?: Member
  readonly workload: UnstartedWorkload
}

/** Returns the Ready and Creating members of the current template whose workloads have been checked. */
const checked = ({ by }: PoolFacts): Member[] =>
  [...by.ready, ...by.creating].filter(({ drifted, fallback, workloads }) => !drifted && !fallback && workloads)

/**
 * Returns a failing addon workload in a member of the current template. Workloads that the upgrade does not wait for
 * (`excused`) are returned only if no other fails; they are still reported because leased clusters lack them.
 */
export function failingWorkload(facts: PoolFacts): FailingWorkload | undefined {
  const { observed, proof, trial, now } = facts
  const failing = checked(facts).flatMap((member) =>
    awaitedWorkloads(observed.pool.spec, member.workloads)
      .filter((workload) => isFailing(member, workload, now))
      .map((workload) => ({ member, workload })),
  )
  const remembered = trial?.workload && { workload: trial.workload }
  return failing.find(({ workload }) => !proof.excused.includes(workload.workload)) ?? remembered ?? failing[0]
}

const isHeld = ({ proof, trial }: PoolFacts): boolean => proof.isPending && trial?.isUpgrade === true

export function addonNotStarted(facts: PoolFacts): Note | undefined {
  const cause = causeOf(facts)
  if (cause === undefined) return undefined
  const held = isHeld(facts) ? '; the upgrade is waiting' : ''
  const message = `${withUndo(cause.text + held, facts)}; if the workload need not start, set holdUpgrade: false on ${cause.addon}`
  return { reason: Reason.AddonNotStarted, message, level: 'Warning' }
}

function causeOf(facts: PoolFacts): { readonly text: string; readonly addon: string } | undefined {
  const { member, workload } = failingWorkload(facts) ?? {}
  if (workload) return { text: `${member ? `${member.name}: ` : ''}${describeAddon(workload)}`, addon: 'that addon' }
  const unread = facts.proof.isPending ? checked(facts).find(({ workloads }) => workloads?.error) : undefined
  if (unread === undefined || !holdsForAddons(facts.observed.pool.spec)) return undefined
  return { text: `${unread.name}: its workloads cannot be read: ${unread.workloads?.error}`, addon: 'every addon' }
}

export function addonsStarting(facts: PoolFacts): Note | undefined {
  const { spec } = facts.observed.pool
  const [starting] = checked(facts).flatMap(({ name, workloads }) =>
    awaitedWorkloads(spec, workloads, facts.proof.excused).map((workload) => ({ name, ...workload })),
  )
  if (starting === undefined || !isHeld(facts)) return undefined
  const message = `the upgrade waits until ${starting.workload} of addon ${starting.addon} has started in ${starting.name}`
  return { reason: Reason.AddonsStarting, message, level: 'Info' }
}

export function ignoredSources(addon: Addon): string[] {
  const [used, ...ignored] = (['chart', 'manifest', 'url'] as const).filter((field) => addon[field] !== undefined)
  if (used === undefined) return [`addon ${addon.name} has no effect: give it a manifest or a url`]
  return ignored.map(
    (field) => `the ${field} of addon ${addon.name} has no effect beside its ${used}: move it to an addon of its own`,
  )
}
