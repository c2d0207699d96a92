/** Validates IPAddresses [k8s networking/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { immutable } from '../validation/field.ts'
import { pathSegment } from '../validation/syntax.ts'

export const ipAddressStrategy: Strategy = {
  validate(address) {
    for (const part of address.get('spec.parentRef').present('resource', 'name', 'namespace'))
      part.onWrite.is(pathSegment)
  },
  validateUpdate: immutable('spec.parentRef'),
}
