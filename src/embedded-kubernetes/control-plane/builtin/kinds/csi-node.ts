/** Defaults and validates CSINodes [k8s storage/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { isFields, listAt, setDefault } from '../fields.ts'
import { IMMUTABLE, uniqueBy } from '../validation/field.ts'

export const csiNodeStrategy: Strategy = {
  defaults(node) {
    for (const driver of listAt(node, 'spec.drivers').filter(isFields)) setDefault(driver, 'topologyKeys', null)
  },
  validate(node) {
    uniqueBy(node.onWrite.items('spec.drivers'), 'name')
    for (const driver of node.items('spec.drivers')) {
      driver.notNegative('allocatable.count')
      if (driver.get('nodeID').text.length > 256) driver.onWrite.get('nodeID').invalid('must be 256 characters or less')
    }
  },
  validateUpdate(node, old) {
    const known = new Map(old.items('spec.drivers').map((driver) => [driver.get('name').text, driver]))
    for (const driver of node.items('spec.drivers')) {
      const before = known.get(driver.get('name').text) ?? driver
      if (driver.differs(before, 'nodeID') || driver.differs(before, 'topologyKeys'))
        node.get('spec.drivers').with(driver.value).invalid(IMMUTABLE)
    }
  },
}
