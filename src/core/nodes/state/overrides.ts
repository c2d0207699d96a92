/** Interprets an operation's overrides, which turn off individual safety rules. */

import { parseTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Overrides } from '../../../api/v1alpha1/overrides.ts'
import type { Note } from '../../plan.ts'
import type { NodesObserved } from '../model.ts'
import { named, type Problem } from './problem.ts'
import { profileOf } from './profile.ts'
import { note } from './step.ts'

export const overridesOf = ({ operation }: NodesObserved): Overrides => operation.spec.overrides ?? {}

/**
 * Returns the safety requirements that remain after the operation's overrides. `allowPendingPods`, and the plain drain
 * of `kobe node drill`, turn off all three.
 */
export function requirementsOf(observed: NodesObserved) {
  const { allowPendingPods, allowNoRoom, acceptDamage } = overridesOf(observed)
  const { drainsPlainly, leavesNoPod } = profileOf(observed)
  const awaitsPods = !allowPendingPods && !drainsPlainly
  return {
    /** Whether workloads and DaemonSets must be Ready again, and a pod whose replacement would fail keeps its node from being drained. */
    readyPods: awaitsPods,
    /**
     * Whether evicted pods must find a node. In a retirement, `allowNoRoom` does not turn this off, because there it
     * only means that an autoscaler will add the node.
     */
    room: awaitsPods && (leavesNoPod || !allowNoRoom),
    /** Whether workloads that earlier operations left with too few Ready pods must recover first. */
    repair: awaitsPods && !acceptDamage,
  }
}

/** Returns the keys of the taints in `allowTaints`. Users may also give a taint as kubectl or Kobe prints it, with a value or an effect. */
export const allowedTaintKeys = ({ allowTaints = [] }: Overrides): string[] =>
  allowTaints.map((taint) => taint.replace(/[=:].*/, ''))

interface Leftover {
  readonly since: string
}

/**
 * Returns true if the cluster's accept-damage annotation covers a failure from this time. The annotation is for
 * triggers, automatic operations and CloudStack's callers, which cannot set overrides. Its value is a timestamp, so
 * that it does not cover later failures.
 */
export const isAcceptedByAnnotation = ({ metadata }: ManagedCluster, { since }: Leftover): boolean =>
  (parseTimestamp(since) ?? 0) <= (parseTimestamp(metadata.annotations?.[Annotation.acceptDamage]) ?? -1)

export function howToAccept(leftovers: readonly Leftover[]): string {
  const latest = leftovers
    .map(({ since }) => since)
    .sort()
    .at(-1)
  return `go on with --accept-damage, or annotate the ManagedCluster with ${Annotation.acceptDamage}=${latest}`
}

/** Returns one warning for each override, for the plan and for the operation's Events. */
export function overrideNotes(observed: NodesObserved): Note[] {
  const { acceptDamage, allowLostResources, allowNoRoom, allowPendingPods, allowTaints } = overridesOf(observed)
  const { discardVolumes, ignoreLocks, skipHealthChecks } = overridesOf(observed)
  return [
    acceptDamage && 'acceptDamage: short workloads and failed hooks of earlier operations are not waited for',
    allowLostResources && `allowLostResources: changed nodes may offer less of ${allowLostResources.join(', ')}`,
    allowNoRoom &&
      `allowNoRoom: pods are evicted even if they fit on no node${profileOf(observed).leavesNoPod ? ', and the run waits until they have one' : ''}`,
    allowPendingPods &&
      'allowPendingPods: the operation continues while evicted pods are unschedulable or fail, and does not wait until workloads and DaemonSets are Ready',
    allowTaints && `allowTaints: changed nodes may get the taints ${allowTaints.join(', ')}`,
    discardVolumes && `discardVolumes: the data of ${discardVolumes.join(', ')} may be lost`,
    ignoreLocks && 'ignoreLocks: nodes restart even in the middle of an installation',
    skipHealthChecks && `skipHealthChecks: ${skipHealthChecks.join(', ')} need not pass`,
  ].flatMap((what) => (what ? note(NodeReason.Overridden, `override ${what}`, 'Warning') : []))
}

/**
 * Returns a problem if `skipHealthChecks` names a check that does not exist. With a misspelt name, the operation would
 * wait for the check that it was meant to skip.
 */
export function overrideRefusal(observed: NodesObserved): Problem | undefined {
  const { healthChecks } = observed.cluster.spec
  const unknown = overridesOf(observed).skipHealthChecks?.find((name) => !healthChecks.some((one) => one.name === name))
  if (unknown === undefined) return undefined
  const message = `there is no health check ${unknown} to skip; the cluster has ${named(healthChecks) || 'none'}`
  return { reason: NodeReason.SelectorRefused, message }
}
