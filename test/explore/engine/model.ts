/**
 * The interface between the explorer and a world. A state is an immutable value. `encode` maps it to a text without names, UIDs, versions
 * or absolute times, so that equivalent states are merged. Leaving something out of the text can only merge states and never invent one, so
 * every violation comes with a real trace.
 */

export interface Step<State> {
  /** A human-readable description of the step. */
  readonly label: string
  /**
   * True for steps that happen without disturbance: reconciles, cluster progress and time. False for faults and user actions, which are
   * left out when checking that the world settles.
   */
  readonly fair: boolean
  readonly next: State
}

interface Judged<State> {
  readonly name: string
  readonly initial: () => State | Promise<State>
  readonly encode: (state: State) => string
  /** Returns the violations in the state, or in the step that led to it, each as `I1: sentence`. */
  readonly violations: (state: State) => readonly string[]
  /** Returns `yes` if the desired state is reached, `excused` if it cannot be reached, and otherwise what is missing. */
  readonly match: (state: State) => 'yes' | 'excused' | { readonly missing: string }
  /** Called for states with only no-op steps left. Returns why the world must not settle in this state. */
  readonly atRest: (state: State) => readonly string[] | Promise<readonly string[]>
  /** Returns the desired state and the settled state. Equal desired states must settle equally (I13). */
  readonly ending: (state: State) => { readonly desired: string; readonly end: string }
}

export interface Model<State> extends Judged<State> {
  /** Every step that is possible, always in the same order. */
  readonly steps: (state: State) => Iterable<Step<State>>
}

/** A model whose steps run asynchronous code. The steps still depend only on the state. */
export interface WaitingModel<State> extends Judged<State> {
  readonly steps: (state: State) => Promise<Iterable<Step<State>>>
}

export type AnyModel<State> = Model<State> | WaitingModel<State>

export interface Violation {
  readonly rule: string
  readonly message: string
  /** From the initial state, one line per step. */
  readonly trace: readonly string[]
}

export interface Exploration {
  readonly model: string
  readonly states: number
  readonly transitions: number
  readonly depth: number
  /** False if the search stopped at its bound before it had seen every state. */
  readonly complete: boolean
  readonly violations: readonly Violation[]
  /** True if convergence holds. It is also false if it was not checked, because the graph is incomplete or already has a violation. */
  readonly converges: boolean
  readonly restingStates: number
  readonly milliseconds: number
}
