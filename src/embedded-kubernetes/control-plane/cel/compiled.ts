/**
 * Defines the types that the parts of the CEL compiler share. A compiled subexpression has a type and a function that
 * computes its value.
 */
import type { CelType } from './cel-type.ts'
import type { CelValue } from './cel-value.ts'
import type { CostMeter } from './cost.ts'
import type { LiteralForms } from './literal-forms.ts'
import type { Issue, Node } from './syntax.ts'

/** The state of one evaluation: the values of its variables, and its cost meter. */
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

/** The variables that are visible at one point in an expression, by name. */
export type Scope = ReadonlyMap<string, Variable>

/**
 * Where an expression is used: in a CRD validation rule, in an admission policy or match condition, or in a policy's
 * mutation. Only mutations have object literals. Outside the arguments of `format`, only CRD rules may mix dynamic and
 * typed items in a literal. Stored CRDs rely on that.
 */
export type Dialect = 'rule' | 'admission' | 'mutation'

export interface Compiler {
  readonly dialect: Dialect
  readonly forms: LiteralForms
  compile(node: Node, scope: Scope): Compiled
  /** Reports an error at the operator of `node`, and returns a placeholder that is assignable to any type. */
  fail(node: Node, message: string): Compiled
  failAt(position: number, message: string): Compiled
  /** Returns a copy of `scope` with one more variable, and the index of that variable in `Frame.slots`. */
  declare(scope: Scope, name: string, type: CelType): { readonly scope: Scope; readonly slot: number }
  readonly issues: Issue[]
  /** Runs `compile` with mixed types allowed in lists and maps. */
  mixed<T>(compile: () => T): T
  readonly allowsMixed: boolean
  /** Records a call that fails whenever it is evaluated, such as `int('x')`. The compilation then fails. */
  failAlways(problem: string): void
}
