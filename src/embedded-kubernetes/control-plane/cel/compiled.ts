/** A part of an expression after compilation: its type, and a function that computes its value. */
import type { CelType } from './cel-type.ts'
import type { CelValue } from './cel-value.ts'
import type { CostMeter } from './cost.ts'
import type { LiteralForms } from './literal-forms.ts'
import type { Issue, Node } from './syntax.ts'

/** The variables of one evaluation. */
export interface Frame {
  readonly slots: Array<CelValue | undefined>
  readonly meter: CostMeter
}

export type Run = (frame: Frame) => CelValue

export interface Compiled {
  readonly type: CelType
  readonly run: Run
}

interface Variable {
  readonly slot: number
  readonly type: CelType
}

/** Names that are visible at one place. */
export type Scope = ReadonlyMap<string, Variable>

/**
 * Where an expression is used. Only mutations have object literals. Rules may mix dynamic and typed items in a literal, because stored CRDs
 * rely on that.
 */
export type Dialect = 'rule' | 'admission' | 'mutation'

export interface Compiler {
  readonly dialect: Dialect
  readonly forms: LiteralForms
  compile(node: Node, scope: Scope): Compiled
  /** Reports an error at the operator of `node`, and returns a placeholder that is assignable to any type. */
  fail(node: Node, message: string): Compiled
  failAt(position: number, message: string): Compiled
  /** The scope with one more variable. */
  declare(scope: Scope, name: string, type: CelType): { readonly scope: Scope; readonly slot: number }
  readonly issues: Issue[]
  /** Runs `compile` with mixed types allowed in lists and maps. */
  mixed<T>(compile: () => T): T
  readonly allowsMixed: boolean
  /** Reports what would fail at every evaluation. */
  failAlways(problem: string): void
}
