/**
 * Adds a warning to a rollout whose node groups' settings have changed since it started. The rollout keeps the settings
 * that it started with, and the warning says how to apply the new ones.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { sameStatus } from '../../status-equality.ts'
import type { Settings } from '../provider-facts.ts'
import { named } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { note, type Step } from '../state/step.ts'

export function withSettingsWarning(facts: RunFacts, step: Step): Step {
  if (facts.observed.operation.spec.supersededBy !== undefined) return step
  const replaces = facts.profile.launchesMachines
  const changed = facts.spec.nodeGroups.filter(({ name, settings }) => {
    const wanted = facts.wanted.get(name)
    if (wanted === undefined) return false
    return (replaces && wanted.image !== settings.image) || !sameStatus(comparable(wanted), comparable(settings))
  })
  if (changed.length === 0) return step
  const cluster = facts.observed.cluster.metadata.name
  const rollout = `\`kobe node ${replaces ? 'rotate' : 'rollout'} ${cluster}\``
  const advice =
    facts.lock.outcome === undefined
      ? `it still applies the earlier ones. To switch, run \`kobe node cancel ${cluster} --wait\`, then ${rollout}`
      : `it applied the earlier ones. Run ${rollout} to apply the current ones`
  const warning = `The settings of group ${named(changed)} changed after this rollout started; ${advice}`
  return {
    ...step,
    message: `${step.message}. ${warning}`,
    notes: [...(step.notes ?? []), note(NodeReason.SettingsChanged, warning, 'Warning')],
  }
}

/** Returns the settings in a form for comparison: without the image, which a restart never changes, and with sorted affinity groups. */
const comparable = ({ offering, rootDiskSizeGB, affinityGroups }: Settings) => ({
  offering,
  rootDiskSizeGB,
  affinityGroups: affinityGroups?.toSorted(),
})
