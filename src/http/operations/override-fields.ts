/** Defines the request fields that limit an operation to some node groups or override a safety rule. Previews accept the same fields. */

import { object, optional, text } from '../../api/field.ts'
import { OverridesSchema } from '../../api/v1alpha1/overrides.ts'
import { array } from '../server/schema.ts'

const { allowLostResources, allowTaints, discardVolumes, skipHealthChecks, ...flags } = OverridesSchema.properties
const names = ({ items, description = '', maxItems = 1 }: typeof discardVolumes) =>
  optional(array(description, items, { minItems: 1, maxItems }))

export const OverridesBody = object(
  'Safety rules that this operation ignores. The caller needs the verb `set` beside that of the operation, and the audit log records the overrides.',
  {
    ...flags,
    allowLostResources: names(allowLostResources),
    allowTaints: names(allowTaints),
    discardVolumes: names(discardVolumes),
    skipHealthChecks: names(skipHealthChecks),
  },
  { title: 'Overrides', additionalProperties: false },
)

export const GroupsBody = array(
  'Only the nodes of these groups.',
  text('A group name or node type.', { minLength: 1, maxLength: 63 }),
  { minItems: 1, maxItems: 64 },
)
