/** Defines how responses show a planner's notes, which are its reasons for acting or for not acting. */

import type { Static } from '@sinclair/typebox'
import { choice, object, optional, text } from '../../api/field.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Note } from '../../core/plan.ts'

export const NoteView = object(
  'One decision, or one decision not to act, and why.',
  {
    reason: text('Stable code.'),
    message: text('Human-readable explanation.'),
    level: choice(['Info', 'Warning', 'Debug'], '`Warning` needs attention; `Debug` is detail.'),
    about: optional(text('The affected member; absent for the pool itself.')),
    at: optional(text('When an earlier note was first made (RFC 3339).')),
  },
  { title: 'Note' },
)
export type NoteView = Static<typeof NoteView>

export const noteView = ({ reason, message, level, about }: Note): NoteView =>
  omitUndefined({
    reason,
    message,
    level,
    about: about?.name,
  })

/** Converts the delay until the next reconcile to whole seconds. Returns undefined if only an event would trigger a reconcile. */
export const nextLookSeconds = (requeueAfterMs: number | undefined): number | undefined =>
  requeueAfterMs === undefined ? undefined : Math.ceil(requeueAfterMs / 1000)
