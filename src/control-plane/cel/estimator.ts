/** The interface between the expression and macro estimators. */
import type { CelType } from './cel-type.ts'
import type { EntrySize, Estimate } from './estimate.ts'
import type { Size } from './size.ts'
import type { Node } from './syntax.ts'

/** A variable of a loop or of a lazy operation. */
export interface Local {
  readonly path: readonly string[]
  readonly size?: Size | undefined
  readonly entry?: EntrySize | undefined
}

export type Locals = ReadonlyMap<string, Local>

export interface Estimator {
  estimate(node: Node, locals: Locals): Estimate
  typeOf(node: Node): CelType
}
