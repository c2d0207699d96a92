/** Validates DeviceClasses [k8s resource/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { prefixedPath } from '../validation/syntax.ts'

export const deviceClassStrategy: Strategy = {
  validate(deviceClass) {
    for (const config of deviceClass.items('spec.config')) config.get('opaque').required()
    deviceClass.get('spec.extendedResourceName').is(prefixedPath)
  },
}
