/** Limits on the estimated cost of a CRD's validation rules. [k8s: estimated cost of validation rules] */
import { forbiddenError } from '../schema/field-error.ts'
import type { FieldError } from '../schema/schema.ts'
import { plus } from './size.ts'

/** The limit on the estimated cost of one expression. */
const EXPRESSION_LIMIT = 10_000_000
/** The limit on the estimated cost of all expressions in one schema. */
const SCHEMA_LIMIT = 100_000_000

interface Expense {
  readonly path: string
  readonly cost: number
}

/** If the total exceeds the limit, at most this many expressions are reported, each costing at least `WORTH_NAMING`. */
const MAX_REPORTED_EXPRESSIONS = 4
const WORTH_NAMING = SCHEMA_LIMIT / 100

/** Adds up what the expressions of one schema cost. */
export class CostBudget {
  #total = 0
  readonly #expensive: Expense[] = []
  readonly #isKept: boolean

  /** `isKept` means that a CRD update leaves the schema unchanged. Only the total cost is checked then, not that of each expression. */
  constructor(isKept: boolean) {
    this.#isKept = isKept
  }

  /** Adds one expression, and returns an error if it alone exceeds the limit. `what` is `rule` or `messageExpression`. */
  add(path: string, what: string, cost: number): FieldError[] {
    this.#total = plus(this.#total, cost)
    if (cost >= WORTH_NAMING) this.#expensive.push({ path, cost })
    return cost > EXPRESSION_LIMIT && !this.#isKept
      ? [forbiddenError(path, exceeded(`estimated ${what} cost`, cost / EXPRESSION_LIMIT))]
      : []
  }

  /** Checks the total cost. `path` is the path of the schema. */
  total(path: string): FieldError[] {
    if (this.#total <= SCHEMA_LIMIT) return []
    const worst = this.#expensive.toSorted((left, right) => right.cost - left.cost).slice(0, MAX_REPORTED_EXPRESSIONS)
    const share = 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema'
    const whole = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema'
    return [
      ...worst.map((expense) => forbiddenError(expense.path, share)),
      forbiddenError(path, exceeded(whole, this.#total / SCHEMA_LIMIT)),
    ]
  }
}

const ADVICE =
  '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)'

function exceeded(what: string, times: number): string {
  return `${what} exceeds budget by factor of ${formatFactor(times)} ${ADVICE}`
}

function formatFactor(times: number): string {
  if (times > 100) return 'more than 100x'
  return times < 1.5 ? `${times.toFixed(6)}x` : `${times.toFixed(1)}x`
}
