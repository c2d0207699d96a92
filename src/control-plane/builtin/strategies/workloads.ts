/** Deployments, ReplicaSets, DaemonSets and ReplicationControllers [k8s apps/v1]. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { forbiddenError, invalidError, notSupportedError, requiredError } from '../../schema/field-error.ts'
import { cloneJson, equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, ensureFields, type Fields, fieldsAt, isFields, numberAt, setDefault, textAt } from '../fields.ts'
import { checking, comparing } from '../validation/field.ts'
import { validatePodTemplate } from '../validation/pod-spec.ts'
import { validateCollisions, validateCounters, validateReplicaCounts } from '../validation/status.ts'
import {
  intOrPercent,
  isEmptySelector,
  isNothing,
  labelSelector,
  notNegative,
  selectorMatches,
  unchanged,
} from './checks.ts'
import { defaultPodTemplate } from './pod-spec-defaults.ts'

export const specOf = (object: StoredObject): Fields => ensureFields(object, 'spec')
export const replicaCounts = (...parts: readonly string[]) => checking((object) => validateReplicaCounts(object, parts))
const COUNTS = ['spec.replicas', 'spec.minReadySeconds', 'spec.revisionHistoryLimit', 'spec.progressDeadlineSeconds']

export const deploymentStrategy: Strategy = {
  validateStatus: replicaCounts('updatedReplicas'),
  validateStatusUpdate: comparing(validateCollisions),
  defaults(deployment) {
    const spec = specOf(deployment)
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
  validate: (deployment) => [
    ...notNegative(deployment, COUNTS),
    ...validateTemplate(deployment, 'ReplicaSet'),
    ...validateDeploymentStrategy(at(deployment, 'spec.strategy')),
    ...validateProgressDeadline(deployment),
  ],
  validateUpdate: (deployment, old) => unchanged(deployment, old, ['spec.selector']),
}

function validateDeploymentStrategy(strategy: unknown): FieldError[] {
  const field = 'spec.strategy'
  const rolling = at(strategy, 'rollingUpdate')
  const type = textAt(strategy, 'type')
  if (type === 'Recreate') {
    if (rolling === undefined) return []
    return [forbiddenError(`${field}.rollingUpdate`, "may not be specified when strategy `type` is 'Recreate'")]
  }
  if (type !== 'RollingUpdate') return [notSupportedError(field, strategy, ['Recreate', 'RollingUpdate'])]
  const [unavailable, surge] = [at(rolling, 'maxUnavailable'), at(rolling, 'maxSurge')]
  return [
    ...intOrPercent(unavailable, `${field}.rollingUpdate.maxUnavailable`, true),
    ...intOrPercent(surge, `${field}.rollingUpdate.maxSurge`, false),
    ...(isNothing(unavailable) && isNothing(surge)
      ? [invalidError(`${field}.rollingUpdate.maxUnavailable`, unavailable, 'may not be 0 when `maxSurge` is 0')]
      : []),
  ]
}

function validateProgressDeadline(deployment: StoredObject): FieldError[] {
  const deadline = numberAt(deployment, 'spec.progressDeadlineSeconds', 600)
  if (deadline > numberAt(deployment, 'spec.minReadySeconds')) return []
  return [invalidError('spec.progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds')]
}

/** Validates the selector and the template, and checks that the selector matches the template's labels. */
export function validateTemplate(object: StoredObject, kind: 'ReplicaSet' | 'StatefulSet' | 'DaemonSet'): FieldError[] {
  const template = at(object, 'spec.template')
  const selector = at(object, 'spec.selector')
  const malformed = labelSelector(selector, 'spec.selector')
  return [
    ...malformed,
    ...(isFields(selector) && isEmptySelector(selector)
      ? [
          invalidError(
            'spec.selector',
            selector,
            `empty selector is invalid for ${kind === 'ReplicaSet' ? 'deployment' : kind.toLowerCase()}`,
          ),
        ]
      : []),
    ...(malformed.length > 0
      ? [invalidError('spec.selector', selector, 'invalid label selector')]
      : validateMatch(selector, fieldsAt(template, 'metadata.labels'))),
    ...validatePodTemplate(template, 'spec.template'),
    ...validateLongRunning(template, kind),
  ]
}

function validateMatch(selector: unknown, podLabels: Fields): FieldError[] {
  const isEmpty = isFields(selector) && isEmptySelector(selector)
  if (isEmpty || selectorMatches(selector, podLabels)) return []
  return [invalidError('spec.template.metadata.labels', podLabels, '`selector` does not match template `labels`')]
}

function validateLongRunning(template: unknown, kind: string): FieldError[] {
  const policy = textAt(template, 'spec.restartPolicy')
  const errors = policy === 'Always' ? [] : [notSupportedError('spec.template.spec.restartPolicy', policy, ['Always'])]
  if (at(template, 'spec.activeDeadlineSeconds') === undefined) return errors
  const detail = `activeDeadlineSeconds in ${kind} is not Supported`
  return [...errors, forbiddenError('spec.template.spec.activeDeadlineSeconds', detail)]
}

export const replicaSetStrategy: Strategy = {
  validateStatus: replicaCounts('fullyLabeledReplicas'),
  defaults(replicaSet) {
    setDefault(specOf(replicaSet), 'replicas', 1)
    defaultPodTemplate(specOf(replicaSet))
  },
  validate: (replicaSet) => [...notNegative(replicaSet, COUNTS), ...validateTemplate(replicaSet, 'ReplicaSet')],
  validateUpdate: (replicaSet, old) => unchanged(replicaSet, old, ['spec.selector']),
}

export const replicationControllerStrategy: Strategy = {
  validateStatus: replicaCounts('fullyLabeledReplicas'),
  defaults(controller) {
    const spec = specOf(controller)
    const labels = at(spec, 'template.metadata.labels')
    setDefault(spec, 'replicas', 1)
    if (isFields(labels)) {
      setDefault(spec, 'selector', { ...labels })
      controller.metadata.labels ??= { ...(labels as Record<string, string>) }
    }
    if (isFields(spec['template'])) defaultPodTemplate(spec)
  },
  validate(controller) {
    const template = at(controller, 'spec.template')
    const selector = fieldsAt(controller, 'spec.selector')
    return [
      ...notNegative(controller, COUNTS),
      ...(Object.keys(selector).length === 0 ? [requiredError('spec.selector')] : []),
      ...(isFields(template)
        ? [
            ...validatePodTemplate(template, 'spec.template'),
            ...validateLongRunning(template, 'ReplicationController'),
            ...validateMatch({ matchLabels: selector }, fieldsAt(template, 'metadata.labels')),
          ]
        : [requiredError('spec.template')]),
    ]
  },
}

/** The annotation for the pod template's generation. It predates `metadata.generation`. */
const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation'

const templateGeneration = ({ metadata }: StoredObject): number =>
  Number(metadata.annotations?.[TEMPLATE_GENERATION] ?? 1)

function countTemplate(daemonSet: StoredObject, generation: number): void {
  daemonSet.metadata.annotations = { ...daemonSet.metadata.annotations, [TEMPLATE_GENERATION]: String(generation) }
}

export const daemonSetStrategy: Strategy = {
  validateStatus: checking(validateCounters),
  validateStatusUpdate: comparing(validateCollisions),
  prepareForStatus: (daemonSet, old) => countTemplate(daemonSet, templateGeneration(old)),
  prepareForCreate: (daemonSet) => countTemplate(daemonSet, 1),
  prepareForUpdate(daemonSet, old) {
    const before = templateGeneration(old)
    const [next, previous] = [cloneJson(fieldsAt(daemonSet, 'spec')), fieldsAt(old, 'spec')]
    defaultPodTemplate(next)
    countTemplate(daemonSet, before + Number(!equalJson(next['template'], previous['template'])))
  },
  defaults(daemonSet) {
    const spec = specOf(daemonSet)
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
  validate: (daemonSet) => [
    ...validateTemplate(daemonSet, 'DaemonSet'),
    ...notNegative(daemonSet, COUNTS),
    ...validateDaemonSetStrategy(at(daemonSet, 'spec.updateStrategy')),
  ],
  validateUpdate: (daemonSet, old) => unchanged(daemonSet, old, ['spec.selector']),
}

function validateDaemonSetStrategy(strategy: unknown): FieldError[] {
  const field = 'spec.updateStrategy'
  const type = textAt(strategy, 'type')
  if (type === 'OnDelete') return []
  if (type !== 'RollingUpdate') return [notSupportedError(field, strategy, ['RollingUpdate', 'OnDelete'])]
  const [unavailable, surge] = [at(strategy, 'rollingUpdate.maxUnavailable'), at(strategy, 'rollingUpdate.maxSurge')]
  const errors = [
    ...intOrPercent(unavailable, `${field}.rollingUpdate.maxUnavailable`, true),
    ...intOrPercent(surge, `${field}.rollingUpdate.maxSurge`, true),
  ]
  if (isNothing(unavailable) !== isNothing(surge)) return errors
  const conflict = isNothing(surge)
    ? requiredError(`${field}.rollingUpdate.maxUnavailable`, 'cannot be 0 when maxSurge is 0')
    : invalidError(`${field}.rollingUpdate.maxSurge`, surge, 'may not be set when maxUnavailable is non-zero')
  return [...errors, conflict]
}
