/** Validates RuntimeClasses [k8s node/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { immutable } from '../validation/field.ts'
import { validateLabels } from '../validation/labels.ts'
import { containerResource, validateAmounts } from '../validation/resources.ts'
import { dnsLabel } from '../validation/syntax.ts'
import { validateToleration } from './pod/scheduling.ts'

export const runtimeClassStrategy: Strategy = {
  validate(runtime) {
    runtime.get('handler').is(dnsLabel)
    const overhead = runtime.onWrite.get('overhead')
    const scheduling = runtime.onWrite.get('scheduling')
    validateAmounts(overhead.get('limits').with(overhead.get('podFixed').value), containerResource)
    validateLabels(scheduling.get('nodeSelector'))
    scheduling.items('tolerations').forEach(validateToleration)
  },
  validateUpdate: immutable('handler'),
}
