/** Validates VolumeAttributesClasses [k8s storage/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { validateParameters } from './storage-class.ts'

export const volumeAttributesClassStrategy: Strategy = {
  validate(attributes) {
    attributes.onWrite.get('parameters').required('must contain at least one key/value pair')?.ifSet(validateParameters)
  },
  validateUpdate(next, old) {
    for (const name of ['driverName', 'parameters'])
      if (next.differs(old, name)) next.get(name).refuse(`updates to ${name} are forbidden.`)
  },
}
