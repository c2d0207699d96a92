/** Validates ServiceCIDRs [k8s networking/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { IMMUTABLE } from '../validation/field.ts'
import { cidr, validateOnePerFamily } from '../validation/syntax.ts'

export const serviceCidrStrategy: Strategy = {
  validate(range) {
    range.get('spec.cidrs').required('at least one CIDR required')
    for (const item of range.items('spec.cidrs')) item.is(cidr)
    const what = 'IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64'
    validateOnePerFamily(range.onWrite.get('spec.cidrs'), range.texts('spec.cidrs'), what)
  },
  // Existing CIDRs are immutable, but an update may append a CIDR of the other IP family.
  validateUpdate(range, old) {
    const after = range.items('spec.cidrs')
    const before = old.items('spec.cidrs')
    if (after.length < before.length) range.keeps(old, 'spec.cidrs')
    for (const [index, { text }] of before.entries()) if (after[index]?.text !== text) after[index]?.invalid(IMMUTABLE)
  },
}
