/** Defines the request fields of Scale and Upgrade operations. Previews accept the same fields. */

import { type Static, Type } from '@sinclair/typebox'
import { flag, optional, text } from '../../api/field.ts'
import type { OperationType } from '../../api/v1alpha1/node-phases.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { invalidRequest } from '../errors.ts'
import { array } from '../server/schema.ts'

export const ScaleUpgradeFields = Type.Object({
  version: optional(
    text('For an upgrade, the full Kubernetes version, such as `1.34.2`.', { minLength: 1, maxLength: 64 }),
  ),
  allowApiDowntime: optional(flag('For an upgrade, accept that a control plane of one or two nodes is interrupted.')),
  allowRemovedApis: optional(
    flag('For an upgrade, skip the check for API versions that the target version no longer serves.'),
  ),
  allowNewTarget: optional(flag('For an upgrade, abandon the target version of an unfinished upgrade.')),
  group: optional(
    text('For a scaling operation, the worker group, if there are several.', { minLength: 1, maxLength: 63 }),
  ),
  size: optional(
    Type.Integer({
      description: 'For a scaling operation, the desired number of workers in the group.',
      minimum: 1,
      maximum: 100_000,
    }),
  ),
  nodes: optional(
    array(
      'For a scaling operation, the workers to remove, instead of `size`.',
      text('Node name, machine name or machine ID.', { minLength: 1, maxLength: 253 }),
      { minItems: 1, maxItems: 512 },
    ),
  ),
})
export type ScaleUpgradeFields = Static<typeof ScaleUpgradeFields>

export function scaleUpgradeFields(from: ScaleUpgradeFields): ScaleUpgradeFields {
  const { version, allowApiDowntime, allowRemovedApis, allowNewTarget, group, size, nodes } = from
  return omitUndefined({ version, allowApiDowntime, allowRemovedApis, allowNewTarget, group, size, nodes })
}

/** Checks that an Upgrade has a version, and that a Scale has either a size or nodes. @throws ApiError `invalid_request` otherwise. */
export function requireTarget(type: OperationType, { version, size, nodes }: ScaleUpgradeFields): void {
  if (type === 'Upgrade' && version === undefined) throw invalidRequest('version', 'an Upgrade needs a version')
  if (type === 'Scale' && (size === undefined) === (nodes === undefined))
    throw invalidRequest('size', 'a Scale needs either size or nodes')
}
