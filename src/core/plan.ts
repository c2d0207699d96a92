/**
 * Defines the result of every planner, `planX(observed, now) -> Plan`. A plan says what to do and why, and also why
 * something was not done.
 */

/** The reason for an action, or for doing nothing. Notes become log lines, Events, conditions and `kobe explain` output. */
export interface Note {
  /** A stable CamelCase code, which is an exported constant of `api/v1alpha1/reasons.ts`. */
  readonly reason: string
  /** A sentence for the user, including the numbers behind the decision. */
  readonly message: string
  /** How the note is published: `Warning` as a Warning Event, `Info` as a Normal Event, and `Debug` only in the debug log. */
  readonly level: 'Info' | 'Warning' | 'Debug'
  /** The object that the note refers to, if it is not the planned object itself. */
  readonly about?: { readonly kind: string; readonly name: string; readonly uid?: string }
}

export interface Plan<Action, Status> {
  readonly actions: readonly Action[]
  readonly notes: readonly Note[]
  /** The status that the object should have. It is written only if it differs from the observed status. */
  readonly status: Status
  /** The delay until the next reconcile, in milliseconds. If it is absent, only a watch event triggers the next one. */
  readonly requeueAfterMs?: number
}
