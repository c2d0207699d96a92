/** The readiness gates that a member must pass. They come from the pool's current spec, because gates are not part of the spec hash. */

import type { ReadinessGate } from '../../api/v1alpha1/pool-policy.ts'
import type { InstanceObserved } from './observed.ts'
import { currentSpec } from './step.ts'

type GateSources = Pick<InstanceObserved, 'instance' | 'pool' | 'defaultGates'>

/** A non-empty list replaces the backend's default gates. */
export function requiredGates({ defaultGates = [], ...sources }: GateSources): readonly ReadinessGate[] {
  const { readinessGates } = currentSpec(sources)
  return readinessGates.length > 0 ? readinessGates : defaultGates
}
