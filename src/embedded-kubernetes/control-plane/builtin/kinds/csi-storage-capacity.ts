/** Validates CSIStorageCapacities [k8s storage/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { immutable } from '../validation/field.ts'
import { subdomain } from '../validation/syntax.ts'

export const storageCapacityStrategy: Strategy = {
  validate(capacity) {
    capacity.onWrite.get('storageClassName').is(subdomain)
    capacity.onWrite.get('capacity').notNegativeAmount()
  },
  validateUpdate: immutable('nodeTopology', 'storageClassName'),
}
