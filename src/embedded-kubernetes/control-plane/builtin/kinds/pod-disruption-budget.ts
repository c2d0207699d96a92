/** Validates PodDisruptionBudgets [k8s policy/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import type { Field } from '../validation/field.ts'
import { validateSelector } from '../validation/labels.ts'
import { validateConditions, validateCounters } from '../validation/status.ts'
import { validateIntOrPercent } from '../validation/syntax.ts'

export const podDisruptionBudgetStrategy: Strategy = {
  validateStatus(budget) {
    validateConditions(budget)
    validateCounters(budget, 'observedGeneration')
  },
  validate(budget) {
    const spec = budget.get('spec')
    const bounds = spec.present('minAvailable', 'maxUnavailable')
    if (bounds.length > 1) refuseBothBounds(spec)
    for (const bound of bounds) validateIntOrPercent(bound)
    validateSelector(spec.get('selector'))
    spec.get('unhealthyPodEvictionPolicy').oneOf('AlwaysAllow', 'IfHealthyBudget')
  },
}

function refuseBothBounds(spec: Field): void {
  spec
    .asStruct('MinAvailable', 'Selector', 'MaxUnavailable', 'UnhealthyPodEvictionPolicy')
    .invalid('minAvailable and maxUnavailable cannot be both set')
}
