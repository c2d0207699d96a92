/** The readiness gates that a member must pass: those of its pool as it is now, as gates do not belong to the spec hash. */

import type { ReadinessGate } from '../../api/v1alpha1/pool-policy.ts'
import type { InstanceObserved } from './observed.ts'
import { currentSpec } from './step.ts'

type GateSources = Pick<InstanceObserved, 'instance' | 'pool' | 'defaultGates'>

/** A list that names any replaces the defaults of the backend. */
export function requiredGates({ defaultGates = [], ...sources }: GateSources): readonly ReadinessGate[] {
  const { readinessGates } = currentSpec(sources)
  return readinessGates.length > 0 ? readinessGates : defaultGates
}
