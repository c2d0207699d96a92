/** Validates Leases [k8s coordination/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'

export const leaseStrategy: Strategy = {
  validate(lease) {
    lease.get('spec.leaseDurationSeconds').atLeast(1, 'must be greater than 0')
    lease.notNegative('spec.leaseTransitions')
  },
}
