/** A note of a planner on the wire. */
import { type Static, Type } from '@sinclair/typebox'

const text = (description: string) => Type.String({ description })

export const NoteView = Type.Object(
  {
    reason: text('Stable code.'),
    message: text('Human-readable explanation.'),
    level: Type.Unsafe<'Info' | 'Warning' | 'Debug'>({
      type: 'string',
      enum: ['Info', 'Warning', 'Debug'],
      description: '`Warning` needs attention; `Debug` is detail.',
    }),
    about: Type.Optional(text('The affected member; absent for the pool itself.')),
  },
  { description: 'One decision, or one decision not to act, and why.' },
)
export type NoteView = Static<typeof NoteView>
