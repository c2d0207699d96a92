/** A condition of an object on the wire. */
import { object, text } from '../../api/field.ts'

export const ConditionView = object(
  'One aspect of the state of the object.',
  {
    type: text('Aspect.'),
    status: text('True, False or Unknown.'),
    reason: text('Stable code.'),
    message: text('A sentence.'),
    lastTransitionTime: text('When the status last changed.'),
  },
  { additionalProperties: true },
)
