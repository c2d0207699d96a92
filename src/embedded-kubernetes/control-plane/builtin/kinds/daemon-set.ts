/** Defaults and validates DaemonSets [k8s apps/v1]. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { cloneJson, equalJson } from '../../schema/json.ts'
import { ensureFields, fieldsAt, isFields, setDefault } from '../fields.ts'
import { type Field, immutable } from '../validation/field.ts'
import { validateCollisions, validateCounters } from '../validation/status.ts'
import { validateIntOrPercent } from '../validation/syntax.ts'
import { isZero, validateSelectedPods } from '../validation/workload.ts'
import { defaultPodTemplate, keepHostPorts } from './pod/defaults.ts'

/** The annotation in which kube-apiserver counts the changes to a DaemonSet's pod template. */
const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation'

const templateGeneration = ({ metadata }: StoredObject): number =>
  Number(metadata.annotations?.[TEMPLATE_GENERATION] ?? 1)

function countTemplate(daemonSet: StoredObject, generation: number): void {
  daemonSet.metadata.annotations = { ...daemonSet.metadata.annotations, [TEMPLATE_GENERATION]: String(generation) }
}

export const daemonSetStrategy: Strategy = {
  validateStatus: validateCounters,
  validateStatusUpdate: validateCollisions,
  prepareForStatus: (daemonSet, old) => countTemplate(daemonSet, templateGeneration(old)),
  prepareForCreate: (daemonSet) => countTemplate(daemonSet, 1),
  prepareForUpdate(daemonSet, old) {
    keepHostPorts(daemonSet, old)
    const before = templateGeneration(old)
    const next = cloneJson(fieldsAt(daemonSet, 'spec'))
    const previous = fieldsAt(old, 'spec')
    defaultPodTemplate(next)
    countTemplate(daemonSet, before + Number(!equalJson(next['template'], previous['template'])))
  },
  defaults(daemonSet) {
    const spec = ensureFields(daemonSet, 'spec')
    setDefault(spec, 'revisionHistoryLimit', 10)
    const strategy = ensureFields(spec, 'updateStrategy')
    setDefault(strategy, 'type', 'RollingUpdate')
    if (strategy['type'] === 'RollingUpdate') {
      setDefault(ensureFields(strategy, 'rollingUpdate'), 'maxUnavailable', 1)
    }
    const given = strategy['rollingUpdate']
    if (isFields(given)) for (const name of ['maxUnavailable', 'maxSurge']) setDefault(given, name, 0)
    defaultPodTemplate(spec)
  },
  validate(daemonSet) {
    const spec = daemonSet.get('spec')
    const strategy = daemonSet.get('spec.updateStrategy')
    validateSelectedPods(spec, 'DaemonSet')
    spec.notNegative('minReadySeconds', 'revisionHistoryLimit')
    if (strategy.get('type').text === 'RollingUpdate') validateRollingUpdate(strategy.get('rollingUpdate'))
    else if (strategy.get('type').text !== 'OnDelete') strategy.oneOf('RollingUpdate', 'OnDelete')
  },
  validateUpdate: immutable('spec.selector'),
}

function validateRollingUpdate(rolling: Field): void {
  const unavailable = rolling.get('maxUnavailable')
  const surge = rolling.get('maxSurge')
  for (const bound of [unavailable, surge]) validateIntOrPercent(bound)
  if (isZero(unavailable) && isZero(surge)) unavailable.missing('cannot be 0 when maxSurge is 0')
  if (!isZero(unavailable) && !isZero(surge)) surge.invalid('may not be set when maxUnavailable is non-zero')
}
