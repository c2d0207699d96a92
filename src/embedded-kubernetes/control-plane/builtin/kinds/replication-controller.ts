/** Defaults and validates ReplicationControllers [k8s core/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { at, ensureFields, isFields, setDefault } from '../fields.ts'
import { validateTemplateLabels } from '../validation/labels.ts'
import { validateReplicaCounts } from '../validation/status.ts'
import { validateLongRunning } from '../validation/workload.ts'
import { defaultPodTemplate } from './pod/defaults.ts'

export const replicationControllerStrategy: Strategy = {
  validateStatus: (object) => validateReplicaCounts(object, ['fullyLabeledReplicas']),
  defaults(controller) {
    const spec = ensureFields(controller, 'spec')
    const labels = at(spec, 'template.metadata.labels')
    setDefault(spec, 'replicas', 1)
    if (isFields(labels)) {
      setDefault(spec, 'selector', { ...labels })
      controller.metadata.labels ??= { ...(labels as Record<string, string>) }
    }
    if (isFields(spec['template'])) defaultPodTemplate(spec)
  },
  validate(controller) {
    const spec = controller.get('spec')
    const selector = controller.get('spec.selector')
    spec.notNegative('replicas', 'minReadySeconds')
    if (selector.keys().length === 0) selector.missing()
    if (!spec.get('template').required()) return
    validateLongRunning(spec.get('template'), 'ReplicationController')
    validateTemplateLabels(spec, { matchLabels: selector.value })
  },
}
