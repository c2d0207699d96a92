/** Validates ControllerRevisions [k8s apps/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { immutable } from '../validation/field.ts'

export const revisionStrategy: Strategy = {
  validate: (revision) => revision.notNegative('revision'),
  validateCreate: (revision) => revision.get('data').required('data is mandatory'),
  validateUpdate: immutable('data'),
}
