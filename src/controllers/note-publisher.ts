/**
 * Publishes a plan's notes, which explain its decisions, as log lines and Events. A note is published only if the
 * object's previous reconcile did not have it.
 */
import type { KubeObject } from '../api/resource.ts'
import { Reason } from '../api/v1alpha1/reasons.ts'
import type { Note } from '../core/plan.ts'
import type { EventRecorder, EventSubject } from '../kube/events/event-recorder.ts'
import type { Log } from '../kube/log.ts'
import { objectKey } from '../kube/object-key.ts'

export interface NotePublisher {
  /**
   * Publishes the notes that are new since the last call for this object, and returns them. If a note is about another
   * object, `resolve` finds that object for the Event.
   */
  publish(
    object: KubeObject,
    notes: readonly Note[],
    resolve?: (about: NonNullable<Note['about']>) => KubeObject | undefined,
  ): readonly Note[]
  /** Drops the notes remembered for a deleted object. */
  forget(key: string): void
}

export function createNotePublisher(recorder: EventRecorder, log: Log): NotePublisher {
  const said = new Map<string, ReadonlySet<string>>()
  return {
    publish(object, notes, resolve = () => undefined) {
      const key = objectKey(object)
      const before = said.get(key) ?? new Set()
      const now = new Set(notes.map(fingerprint))
      if (now.size === 0) said.delete(key)
      else said.set(key, now)
      const fresh = notes.filter((candidate) => !before.has(fingerprint(candidate)))
      for (const note of fresh) {
        write(log, object, note)
        const about = note.about === undefined ? object : resolve(note.about)
        if (about !== undefined) recordEvent(recorder, about, note)
      }
      return fresh
    },
    forget: (key) => {
      said.delete(key)
    },
  }
}

const ONCE_PER_CHANGE: ReadonlySet<string> = new Set([
  Reason.SpecChanged,
  Reason.UpgradeFailed,
  Reason.TemplateFailed,
  Reason.UndoneChangeReapplied,
])

export function recordEvent(recorder: EventRecorder, about: EventSubject, { level, reason, message }: Note): void {
  if (level === 'Debug') return
  recorder.record(about, {
    type: level === 'Warning' ? 'Warning' : 'Normal',
    reason,
    message,
    ...(ONCE_PER_CHANGE.has(reason) && { isUnlimited: true }),
  })
}

const fingerprint = ({ reason, message, about }: Note): string => `${reason}\n${about?.name ?? ''}\n${message}`

function write(log: Log, object: KubeObject, note: Note): void {
  const kind = object.kind ?? 'object'
  const fields = {
    [kind]: objectKey(object),
    reason: note.reason,
    // The documented log lines of a pool upgrade name the affected member in the field `cluster`.
    ...(note.about?.kind === 'ClusterInstance' ? { cluster: note.about.name } : {}),
  }
  if (note.level === 'Debug') log.debug(fields, note.message)
  else if (note.level === 'Warning') log.warn(fields, note.message)
  else log.info(fields, note.message)
}
