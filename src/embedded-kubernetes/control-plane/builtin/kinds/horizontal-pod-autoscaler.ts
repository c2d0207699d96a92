/** Defaults and validates HorizontalPodAutoscalers [k8s autoscaling]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, type Fields, isFields, listAt, setDefault } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { containerResource } from '../validation/resources.ts'
import { dnsLabel, matching, pathSegment } from '../validation/syntax.ts'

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
  validate(autoscaler) {
    validateTargetGroup(autoscaler.get('spec.scaleTargetRef'))
    validateReplicas(autoscaler.get('spec'))
    validateScaling(autoscaler)
  },
  validateStatus: (autoscaler) => autoscaler.notNegative('status.currentReplicas', 'status.desiredReplicas'),
}

function defaultBehavior(behavior: Fields): void {
  const policy = (type: string, value: number) => ({ type, value, periodSeconds: 15 })
  const up = ensureFields(behavior, 'scaleUp')
  const down = ensureFields(behavior, 'scaleDown')
  setDefault(up, 'stabilizationWindowSeconds', 0)
  for (const rules of [up, down]) setDefault(rules, 'selectPolicy', 'Max')
  setDefault(up, 'policies', [policy('Pods', 4), policy('Percent', 100)])
  setDefault(down, 'policies', [policy('Percent', 100)])
}

function validateReplicas(spec: Field): void {
  const min = spec.get('minReplicas')
  const max = spec.get('maxReplicas').or(0)
  min.atLeast(1)
  if (max.value === 0) max.missing('must be set and greater than 0')
  max.atLeast(0, 'must be greater than 0')
  max.atLeast(min.number, 'must be greater than or equal to `minReplicas`')
}

/** Checks that `scaleTargetRef` names an API group, unless it refers to a ReplicationController, the only scalable kind without one. */
function validateTargetGroup(target: Field): void {
  if (!target.get('apiVersion').text.includes('/') && target.get('kind').text !== 'ReplicationController')
    target.get('apiVersion').invalid('apiVersion must specify API group')
}

interface Source {
  readonly field: string
  /** The fields of the metric's `target`, of which at least one must be set. If none is, the error names the first. */
  readonly targets: readonly [string, ...string[]]
  readonly noTarget: string
  /** The error message for a metric that sets both target fields. It is undefined if setting both is allowed. */
  readonly bothTargets?: string
}

const UTILIZATION = {
  targets: ['averageUtilization', 'averageValue'],
  noTarget: 'must set either a target raw value or a target utilization',
  bothTargets: 'may not set both a target raw value and a target utilization',
} as const
const SOURCES: ReadonlyMap<string, Source> = new Map<string, Source>([
  ['ContainerResource', { field: 'containerResource', ...UTILIZATION }],
  [
    'External',
    {
      field: 'external',
      targets: ['averageValue', 'value'],
      noTarget: 'must set either a target value for metric or a per-pod target',
      bothTargets: 'may not set both a target value for metric and a per-pod target',
    },
  ],
  [
    'Object',
    { field: 'object', targets: ['averageValue', 'value'], noTarget: 'must set either a target value or averageValue' },
  ],
  ['Pods', { field: 'pods', targets: ['averageValue'], noTarget: 'must specify a positive target averageValue' }],
  ['Resource', { field: 'resource', ...UTILIZATION }],
])

function validateScaling(autoscaler: Field): void {
  validateReference(autoscaler.get('spec.scaleTargetRef'))
  autoscaler
    .get('spec.metrics[0].resource.target.averageUtilization')
    .with(autoscaler.get('spec.targetCPUUtilizationPercentage').value)
    .atLeast(1, 'must be greater than 0')
  autoscaler.items('spec.metrics').forEach(validateMetric)
  autoscaler.present('spec.behavior.scaleUp', 'spec.behavior.scaleDown').forEach(validateRules)
}

function validateReference(reference: Field): void {
  for (const name of ['kind', 'name']) reference.get(name).required()?.is(pathSegment)
  const version = reference.get('apiVersion')
  if (version.text.split('/').length > 2) version.invalid(`unexpected GroupVersion string: ${version.text}`)
}

function validateMetric(metric: Field): void {
  metric
    .get('type')
    .required('must specify a metric source type')
    ?.oneOf(...SOURCES.keys())
  const kind = SOURCES.get(metric.get('type').text)
  const source = kind && metric.get(kind.field).required('must populate information for the given metric source')
  if (kind === undefined || source === undefined) return
  for (const other of metric.keys().filter((key) => key !== 'type' && key !== kind.field))
    metric.get(other).forbidden('must populate the given metric source only')
  source.get('describedObject').ifSet(validateReference)
  source.get('metric.name').ifSet((name) => name.required('must specify a metric name')?.is(pathSegment))
  source.get('name').ifSet((name) => name.required('must specify a resource name'))
  metric.get('containerResource.name').is(containerResource)
  source.get('container').ifSet((name) => name.required('must specify a container')?.is(dnsLabel))
  validateTarget(source.get('target'), kind)
}

function validateTarget(target: Field, { targets, noTarget, bothTargets }: Source): void {
  target
    .get('type')
    .required('must specify a metric target type')
    ?.is(matching([/^(Utilization|Value|AverageValue)$/, 'must be either Utilization, Value, or AverageValue']))
  for (const value of target.present('value', 'averageValue')) if (value.amount <= 0) value.invalid('must be positive')
  target.get('averageUtilization').atLeast(1, 'must be greater than 0')
  if (target.present(...targets).length === 0) target.get(targets[0]).missing(noTarget)
  if (bothTargets) target.present(...targets)[1]?.forbidden(bothTargets)
}

function validateRules(rules: Field): void {
  const window = rules.get('stabilizationWindowSeconds')
  window.atLeast(0, 'must be greater than or equal to zero')
  window.atMost(3600)
  rules.onWrite.get('tolerance').notNegativeAmount()
  rules.get('selectPolicy').oneOf('Disabled', 'Max', 'Min')
  for (const policy of rules.items('policies')) {
    policy.get('type').oneOf('Percent', 'Pods')
    for (const count of policy.present('value', 'periodSeconds')) count.atLeast(1, 'must be greater than zero')
    policy.get('periodSeconds').atMost(1800)
  }
}
