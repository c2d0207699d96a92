/** Defines the request schemas of the routes that rotate and freeze a cluster. */

import { type Static, Type } from '@sinclair/typebox'
import { flag, object, optional, text } from '../../api/field.ts'
import { OrderBySchema } from '../../api/v1alpha1/rollout-fields.ts'
import { AllowLastWorker, MaxUnavailable, SelectorBody } from '../clusters/cluster-schema.ts'
import { CreateOperationBody } from '../operations/operation-schema.ts'
import { GroupsBody, OverridesBody } from '../operations/override-fields.ts'

export const RotateBody = object(
  'The desired settings and the pace of a rotation. Unknown fields are rejected.',
  {
    image: optional(text('The target image. Default: the image and settings that are stored.')),
    groups: Type.Optional<typeof GroupsBody>({
      ...GroupsBody,
      description: 'Only these groups are rotated and get the image. Default: every group with a selected node.',
    }),
    overrides: optional(OverridesBody),
    selector: optional(
      object('Only the nodes that match all given criteria.', SelectorBody.properties, { additionalProperties: false }),
    ),
    maxUnavailable: optional(MaxUnavailable),
    maxSurge: optional(
      Type.Unsafe<number | string>({
        anyOf: [{ type: 'integer', minimum: 0 }, { type: 'string' }],
        description:
          'New nodes per group that join before old ones are drained: a number or a percentage. Default: `maxUnavailable`.',
      }),
    ),
    drainTimeout: optional(text('After this duration, remaining pods are deleted regardless of disruption budgets.')),
    createdBefore: optional(text('Also replace machines created before this instant (RFC 3339).')),
    cordonAllOld: optional(flag('Cordon every outdated node from the start.')),
    allowLastWorker: optional(AllowLastWorker),
    orderBy: optional(OrderBySchema),
    planDigest: CreateOperationBody.properties.planDigest,
    idempotencyKey: CreateOperationBody.properties.idempotencyKey,
  },
  { title: 'RotationRequest', additionalProperties: false },
)
export type RotateBody = Static<typeof RotateBody>

export const FreezeBody = object('A freeze.', {
  reason: optional(text('Why the cluster is frozen. The default names the caller.', { minLength: 1, maxLength: 1024 })),
})
export type FreezeBody = Static<typeof FreezeBody>
