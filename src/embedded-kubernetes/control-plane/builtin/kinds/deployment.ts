/** Defaults and validates Deployments [k8s apps/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, setDefault } from '../fields.ts'
import { type Field, immutable } from '../validation/field.ts'
import { validateCollisions, validateReplicaCounts } from '../validation/status.ts'
import { validateIntOrPercent } from '../validation/syntax.ts'
import { isZero, validateSelectedPods } from '../validation/workload.ts'
import { defaultPodTemplate, keepHostPorts } from './pod/defaults.ts'

export const deploymentStrategy: Strategy = {
  validateStatus: (object) => validateReplicaCounts(object, ['updatedReplicas']),
  validateStatusUpdate: validateCollisions,
  defaults(deployment) {
    const spec = ensureFields(deployment, 'spec')
    setDefault(spec, 'replicas', 1)
    setDefault(spec, 'revisionHistoryLimit', 10)
    setDefault(spec, 'progressDeadlineSeconds', 600)
    const strategy = ensureFields(spec, 'strategy')
    setDefault(strategy, 'type', 'RollingUpdate')
    if (strategy['type'] === 'RollingUpdate') {
      const rolling = ensureFields(strategy, 'rollingUpdate')
      setDefault(rolling, 'maxUnavailable', '25%')
      setDefault(rolling, 'maxSurge', '25%')
    }
    defaultPodTemplate(spec)
  },
  prepareForUpdate: keepHostPorts,
  validate(deployment) {
    const spec = deployment.get('spec')
    spec.notNegative('replicas', 'minReadySeconds', 'revisionHistoryLimit', 'progressDeadlineSeconds')
    validateSelectedPods(spec, 'ReplicaSet')
    validateStrategy(spec.get('strategy'))
    const minReady = spec.get('minReadySeconds').or(0).number
    spec.get('progressDeadlineSeconds').atLeast(minReady + 1, 'must be greater than minReadySeconds')
  },
  validateUpdate: immutable('spec.selector'),
}

function validateStrategy(strategy: Field): void {
  const type = strategy.get('type').text
  const rolling = strategy.get('rollingUpdate')
  if (type === 'Recreate') rolling.forbidden("may not be specified when strategy `type` is 'Recreate'")
  else if (type === 'RollingUpdate') validateBounds(rolling.get('maxUnavailable'), rolling.get('maxSurge'))
  else strategy.oneOf('Recreate', 'RollingUpdate')
}

function validateBounds(unavailable: Field, surge: Field): void {
  validateIntOrPercent(unavailable)
  validateIntOrPercent(surge, Number.POSITIVE_INFINITY)
  const detail = 'may not be 0 when `maxSurge` is 0'
  if (isZero(unavailable) && isZero(surge)) unavailable.invalid(detail)
  else if ([unavailable, surge].every(({ value }) => /^0+%?$/.test(String(value)))) unavailable.onWrite.invalid(detail)
}
