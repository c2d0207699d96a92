/** Request schemas of the rotation routes. */
import { type Static, Type } from '@sinclair/typebox'
import { AllowLastWorker, MaxUnavailable, SelectorBody } from '../clusters/cluster-schema.ts'
import { CreateOperationBody } from '../operations/operation-schema.ts'
import { GroupsBody, OverridesBody } from '../operations/override-fields.ts'

const optionalText = (description: string) => Type.Optional(Type.String({ description }))

export const RotateBody = Type.Object(
  {
    image: optionalText('The target image. Default: the image and settings that are stored.'),
    groups: Type.Optional<typeof GroupsBody>({
      ...GroupsBody,
      description: 'Only these groups are rotated and get the image. Default: every group with a selected node.',
    }),
    overrides: Type.Optional(OverridesBody),
    selector: Type.Optional(
      Type.Object(SelectorBody.properties, {
        description: 'Only the nodes that match all given criteria.',
        additionalProperties: false,
      }),
    ),
    maxUnavailable: Type.Optional(MaxUnavailable),
    maxSurge: Type.Optional(
      Type.Unsafe<number | string>({
        anyOf: [{ type: 'integer', minimum: 0 }, { type: 'string' }],
        description:
          'New nodes per group that join before old ones are drained: a number or a percentage. Default: `maxUnavailable`.',
      }),
    ),
    drainTimeout: optionalText('After this duration, remaining pods are deleted regardless of disruption budgets.'),
    createdBefore: optionalText('Also replace machines created before this instant (RFC 3339).'),
    cordonAllOld: Type.Optional(Type.Boolean({ description: 'Cordon every outdated node from the start.' })),
    allowLastWorker: Type.Optional(AllowLastWorker),
    idempotencyKey: CreateOperationBody.properties.idempotencyKey,
  },
  { description: 'The target and pace of a rotation. Unknown fields are rejected.', additionalProperties: false },
)
export type RotateBody = Static<typeof RotateBody>

export const FreezeBody = Type.Object(
  { reason: Type.Optional(Type.String({ description: 'Default: who requested it.', minLength: 1, maxLength: 1024 })) },
  { description: 'A freeze.' },
)
export type FreezeBody = Static<typeof FreezeBody>
