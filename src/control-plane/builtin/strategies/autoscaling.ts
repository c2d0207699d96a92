/** HorizontalPodAutoscalers [k8s autoscaling]. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { invalidError, requiredError } from '../../schema/field-error.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, ensureFields, type Fields, isFields, listAt, numberAt, setDefault, textAt } from '../fields.ts'
import { validateScaling } from '../validation/autoscaler.ts'
import { errorsOf } from '../validation/field.ts'
import { notNegative } from './checks.ts'

export const autoscalerStrategy: Strategy = {
  defaults(autoscaler) {
    const spec = ensureFields(autoscaler, 'spec')
    setDefault(spec, 'minReplicas', 1)
    if (isFields(spec['behavior'])) defaultBehavior(spec['behavior'])
    if (autoscaler.apiVersion === 'autoscaling/v1') setDefault(spec, 'targetCPUUtilizationPercentage', 80)
    else if (listAt(spec, 'metrics').length === 0) {
      spec['metrics'] = [
        { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } },
      ]
    }
  },
  validateStatus: (autoscaler) => notNegative(autoscaler, ['status.currentReplicas', 'status.desiredReplicas']),
  validate: (autoscaler) => [...validateReplicas(autoscaler), ...errorsOf(validateScaling, autoscaler)],
}

function defaultBehavior(behavior: Fields): void {
  const policy = (type: string, value: number) => ({ type, value, periodSeconds: 15 })
  const [up, down] = [ensureFields(behavior, 'scaleUp'), ensureFields(behavior, 'scaleDown')]
  setDefault(up, 'stabilizationWindowSeconds', 0)
  for (const rules of [up, down]) setDefault(rules, 'selectPolicy', 'Max')
  setDefault(up, 'policies', [policy('Pods', 4), policy('Percent', 100)])
  setDefault(down, 'policies', [policy('Percent', 100)])
}

function validateReplicas(autoscaler: StoredObject): FieldError[] {
  const [min, max] = [at(autoscaler, 'spec.minReplicas'), numberAt(autoscaler, 'spec.maxReplicas')]
  const errors = validateTarget(at(autoscaler, 'spec.scaleTargetRef'))
  if (typeof min === 'number' && min < 1) {
    errors.push(invalidError('spec.minReplicas', min, 'must be greater than or equal to 1'))
  }
  if (max === 0) errors.push(requiredError('spec.maxReplicas', 'must be set and greater than 0'))
  if (max < 0) errors.push(invalidError('spec.maxReplicas', max, 'must be greater than 0'))
  if (typeof min === 'number' && max < min) {
    errors.push(invalidError('spec.maxReplicas', max, 'must be greater than or equal to `minReplicas`'))
  }
  return errors
}

/** ReplicationController is the only scalable kind without an API group. */
function validateTarget(target: unknown): FieldError[] {
  const apiVersion = textAt(target, 'apiVersion')
  if (apiVersion.includes('/') || textAt(target, 'kind') === 'ReplicationController') return []
  return [invalidError('spec.scaleTargetRef.apiVersion', apiVersion, 'apiVersion must specify API group')]
}
