/** The readiness gates that a member must pass. They are not part of the spec hash, so a change applies to members that are Creating. */

import type { ReadinessGate } from '../../api/v1alpha1/pool-policy.ts'
import type { InstanceObserved } from './observed.ts'
import { type TemplateSources, templateSpec } from './step.ts'

type GateSources = TemplateSources & Pick<InstanceObserved, 'defaultGates'>

/** A non-empty list replaces the backend's default gates. */
export function requiredGates({ defaultGates = [], ...sources }: GateSources): readonly ReadinessGate[] {
  const { readinessGates } = templateSpec(sources)
  return readinessGates.length > 0 ? readinessGates : defaultGates
}
