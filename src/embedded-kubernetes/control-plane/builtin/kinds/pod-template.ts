/** Defaults and validates PodTemplates, and validates the pod templates in other kinds [k8s core/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import type { Field } from '../validation/field.ts'
import { validateLabels } from '../validation/labels.ts'
import { qualifiedName } from '../validation/syntax.ts'
import { validateAnnotations, validateProfilesMatch } from './pod/annotations.ts'
import { defaultPodTemplate } from './pod/defaults.ts'
import { validatePodSpec } from './pod/spec.ts'

export const podTemplateStrategy: Strategy = {
  defaults: defaultPodTemplate,
  validate: (object) => validatePodTemplate(object.get('template')),
}

export function validatePodTemplate(template: Field): void {
  // kube-apiserver reports errors in a template's labels and annotations without `metadata` in the path, as in `template.labels`.
  const metadata = template.with(template.get('metadata').value)
  const spec = template.get('spec')
  const annotations = metadata.get('annotations')
  validateLabels(metadata.get('labels'))
  for (const key of annotations.keys()) annotations.with(key).is((text) => qualifiedName(text.toLowerCase()))
  validatePodSpec(spec)
  spec.get('ephemeralContainers').forbidden('ephemeral containers not allowed in pod template')
  annotations.onWrite.atMostBytes(256 * 1024)
  validateAnnotations(annotations.onWrite, spec)
  validateProfilesMatch(annotations, spec.onWrite)
}
