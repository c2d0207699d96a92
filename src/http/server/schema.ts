/**
 * Defines the schemas that several routes share. It also has the builders `count` and `array`, because the variants in
 * `api/field.ts` are meant for CRDs.
 */

import { type ArrayOptions, type TArray, type TInteger, type TSchema, Type } from '@sinclair/typebox'
import { object, optional, text } from '../../api/field.ts'

export const count = (description: string): TInteger => Type.Integer({ description, minimum: 0 })

export const array = <T extends TSchema>(description: string, items: T, options: ArrayOptions = {}): TArray<T> =>
  Type.Array(items, { description, ...options })

export const IdempotencyHeaders = Type.Object({ 'idempotency-key': optional(text('Alternative to `idempotencyKey`.')) })

export const EVENT_STREAM = {
  description: 'The stream.',
  content: { 'text/event-stream': { schema: { type: 'string' } } },
}

export const ConditionView = object(
  'One aspect of the state of the object.',
  {
    type: text('Aspect.'),
    status: text('True, False or Unknown.'),
    reason: text('Stable code.'),
    message: text('A sentence.'),
    lastTransitionTime: text('When the status last changed.'),
  },
  { title: 'Condition', additionalProperties: true },
)
