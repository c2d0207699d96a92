/** Validates the selector and pod template of workloads that keep pods running, such as Deployments and StatefulSets. */

import { validatePodTemplate } from '../kinds/pod-template.ts'
import type { Field } from './field.ts'
import { validateSelector, validateTemplateLabels } from './labels.ts'

/** Reports whether a count or percentage is zero. */
export const isZero = ({ value }: Field): boolean => value === 0 || value === '0%'

/** Validates the selector and the template, and checks that the selector matches the template's labels. */
export function validateSelectedPods(spec: Field, kind: 'ReplicaSet' | 'StatefulSet' | 'DaemonSet'): void {
  const selector = spec.get('selector')
  if (!selector.passes(validateSelector)) selector.invalid('invalid label selector')
  else if (
    selector.isSet &&
    selector.get('matchLabels').keys().length === 0 &&
    selector.get('matchExpressions').isEmpty
  )
    selector.invalid(`empty selector is invalid for ${kind === 'ReplicaSet' ? 'deployment' : kind.toLowerCase()}`)
  else validateTemplateLabels(spec)
  validateLongRunning(spec.get('template'), kind)
}

export function validateLongRunning(template: Field, kind: string): void {
  validatePodTemplate(template)
  template.get('spec.restartPolicy').or('').oneOf('Always')
  template.get('spec.activeDeadlineSeconds').forbidden(`activeDeadlineSeconds in ${kind} is not Supported`)
}
