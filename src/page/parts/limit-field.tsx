/** The field for how many workers may be down at once, which every dialog that starts a rollout has. */
import { Field, type Submission } from './dialog.tsx'

type Limit = number | string | undefined

/** `otherwise` is the limit that applies while the field is empty. */
export const LimitField = ({ otherwise }: { otherwise: Limit }) => (
  <Field name="maxUnavailable" label="Workers down at once" placeholder={otherwise?.toString()} />
)

/** Returns the number or percentage in the field, or undefined if it is empty. */
export function enteredLimit(field: Submission['field']): Limit {
  const text = field('maxUnavailable')
  return /^\d+$/.test(text ?? '') ? Number(text) : text
}
