/** The safety rules that an operation sets aside. */
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Overrides } from '../../../api/v1alpha1/overrides.ts'
import type { Note } from '../../plan.ts'
import type { NodesObserved } from '../model.ts'
import { named, type Problem } from './problem.ts'
import { note } from './step.ts'

export const overridesOf = ({ operation }: NodesObserved): Overrides => operation.spec.overrides ?? {}

/** One warning for each override, for the plan and for the Events of the operation. */
export function overrideNotes(observed: NodesObserved): Note[] {
  const { allowNoRoom, allowPendingPods, discardVolumes, skipHealthChecks } = overridesOf(observed)
  return [
    allowNoRoom && 'allowNoRoom: pods are evicted even if they fit on no node',
    allowPendingPods &&
      'allowPendingPods: the operation continues while evicted pods are unschedulable or fail, and does not wait until workloads and DaemonSets are Ready',
    discardVolumes && `discardVolumes: the data of ${discardVolumes.join(', ')} may be lost`,
    skipHealthChecks && `skipHealthChecks: ${skipHealthChecks.join(', ')} need not pass`,
  ].flatMap((what) => (what ? note(NodeReason.Overridden, `override ${what}`, 'Warning') : []))
}

/** With a misspelt check, the operation would wait for the one that it was meant to skip. */
export function overrideRefusal(observed: NodesObserved): Problem | undefined {
  const { healthChecks } = observed.cluster.spec
  const unknown = overridesOf(observed).skipHealthChecks?.find((name) => !healthChecks.some((one) => one.name === name))
  if (unknown === undefined) return undefined
  const message = `there is no health check ${unknown} to skip; the cluster has ${named(healthChecks) || 'none'}`
  return { reason: NodeReason.SelectorRefused, message }
}
