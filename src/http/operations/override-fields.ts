/** The request fields that narrow an operation to groups or set a safety rule aside, shared with the previews. */
import { Type } from '@sinclair/typebox'
import { OverridesSchema } from '../../api/v1alpha1/overrides.ts'

const { allowNoRoom, allowPendingPods, discardVolumes, skipHealthChecks } = OverridesSchema.properties
const names = ({ items, description = '', maxItems = 1 }: typeof discardVolumes) =>
  Type.Optional(Type.Array(items, { description, minItems: 1, maxItems }))

export const OverridesBody = Type.Object(
  { allowNoRoom, allowPendingPods, discardVolumes: names(discardVolumes), skipHealthChecks: names(skipHealthChecks) },
  {
    description: 'Safety rules that this operation sets aside. Requires the verb `set`, and is audited.',
    additionalProperties: false,
  },
)

export const GroupsBody = Type.Array(
  Type.String({ description: 'A group name or node type.', minLength: 1, maxLength: 63 }),
  { description: 'Only the nodes of these groups.', minItems: 1, maxItems: 64 },
)
