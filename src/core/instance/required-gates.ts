/**
 * Determines the readiness gates that a member must pass. Gates are not part of the spec hash, so a change to them
 * applies to members that are already Creating.
 */

import type { ReadinessGate } from '../../api/v1alpha1/pool-policy.ts'
import type { InstanceObserved } from './observed.ts'
import { type TemplateSources, templateSpec } from './step.ts'

type GateSources = TemplateSources & Pick<InstanceObserved, 'defaultGates'>

/** Returns the readiness gates of the member's template, or the backend's default gates if the template has none. */
export function requiredGates({ defaultGates = [], ...sources }: GateSources): readonly ReadinessGate[] {
  const { readinessGates } = templateSpec(sources)
  return readinessGates.length > 0 ? readinessGates : defaultGates
}
