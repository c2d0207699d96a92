/** Validates a HorizontalPodAutoscaler's target, metrics and scaling behaviour. */

import type { Field } from './field.ts'
import { containerResource } from './resources.ts'
import { dnsLabel, matching, pathSegment } from './syntax.ts'

interface Source {
  readonly field: string
  /** One of these fields must be set. If none is, the error names the first. */
  readonly targets: readonly [string, ...string[]]
  readonly noTarget: string
  /** Set if the two targets exclude each other. */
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

export function validateScaling(autoscaler: Field): void {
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
  rules.get('selectPolicy').oneOf('Disabled', 'Max', 'Min')
  for (const policy of rules.items('policies')) {
    policy.get('type').oneOf('Percent', 'Pods')
    for (const count of policy.present('value', 'periodSeconds')) count.atLeast(1, 'must be greater than zero')
    policy.get('periodSeconds').atMost(1800)
  }
}
