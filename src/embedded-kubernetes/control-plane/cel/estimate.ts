/** Defines the types for estimating the cost and the result size of a CEL subexpression before it runs. */
import type { CelType } from './cel-type.ts'
import { type Size, UNKNOWN_SIZE } from './size.ts'
import type { Node } from './syntax.ts'

/** The sizes of the entries of a list or map. */
export interface EntrySize {
  readonly container: 'list' | 'map'
  readonly key: Size
  readonly value: Size
}

export interface Estimate {
  readonly node: Node
  readonly type: CelType
  /** The maximum cost of evaluating the subexpression. */
  readonly cost: number
  /** The path of the value, starting at a variable, such as `['self', 'spec']`. It is empty for a computed value. */
  readonly path: readonly string[]
  readonly size?: Size | undefined
  readonly entry?: EntrySize | undefined
}

export const sizeOf = ({ size }: { readonly size?: Size | undefined }): Size => size ?? UNKNOWN_SIZE

/** The cost of a call, excluding its arguments, and the size of its result. */
export interface CallEstimate {
  readonly cost: number
  readonly size?: Size
  readonly entry?: EntrySize | undefined
}

/** What the estimator knows about a variable that a macro such as `all` or `optMap` declares. */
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
