/** Defaults and validates ReplicaSets [k8s apps/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, setDefault } from '../fields.ts'
import { immutable } from '../validation/field.ts'
import { validateReplicaCounts } from '../validation/status.ts'
import { validateSelectedPods } from '../validation/workload.ts'
import { defaultPodTemplate } from './pod/defaults.ts'

export const replicaSetStrategy: Strategy = {
  validateStatus: (object) => validateReplicaCounts(object, ['fullyLabeledReplicas']),
  defaults(replicaSet) {
    setDefault(ensureFields(replicaSet, 'spec'), 'replicas', 1)
    defaultPodTemplate(ensureFields(replicaSet, 'spec'))
  },
  validate(replicaSet) {
    replicaSet.notNegative('spec.replicas', 'spec.minReadySeconds')
    validateSelectedPods(replicaSet.get('spec'), 'ReplicaSet')
  },
  validateUpdate: immutable('spec.selector'),
}
