/**
 * Defines the result of the operator's planners, `planX(observed, now) -> Plan`. A plan says what to do and why, and
 * also why something was not done.
 */

/** The reason for an action, or for doing nothing. Notes become log lines, Events, conditions and `kobe explain` output. */
export interface Note {
  /** A stable CamelCase code, such as those in `api/v1alpha1/reasons.ts` and `node-reasons.ts`. */
  readonly reason: string
  /** A sentence for the user, including the numbers on which the planner decided. */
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
  /** The delay until the next reconcile, in milliseconds. If it is absent, the plan asks for no further reconcile. */
  readonly requeueAfterMs?: number
}
