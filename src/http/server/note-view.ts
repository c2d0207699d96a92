import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Note } from '../../core/plan.ts'
import type { NoteView } from './note-schema.ts'

export const noteView = ({ reason, message, level, about }: Note): NoteView =>
  omitUndefined({
    reason,
    message,
    level,
    about: about?.name,
  })

/** Whole seconds; undefined if only an event triggers a reconcile. */
export const nextLookSeconds = (requeueAfterMs: number | undefined): number | undefined =>
  requeueAfterMs === undefined ? undefined : Math.ceil(requeueAfterMs / 1000)
