/** Evaluates one rule on one value, and reports a failure with the wording of kube-apiserver. */

import {
  childPath,
  duplicateError,
  forbiddenError,
  invalidError,
  keyPath,
  requiredError,
} from '../schema/field-error.ts'
import { own } from '../schema/json.ts'
import type { FieldError, Schema, ValidationRule } from '../schema/schema.ts'
import { CelCostError, CelError } from './cel-error.ts'
import { type CelValue, NONE, OptionalValue } from './cel-value.ts'
import type { Expression } from './compile-expression.ts'
import type { CostMeter } from './cost.ts'
import type { CompiledRule } from './schema-rules.ts'

export interface Subject {
  /** The value that the rule checks, as JSON. `self` is the same value converted for CEL. */
  readonly value: unknown
  readonly self: CelValue
  /** The value before an update. It is undefined if there is none, or if it cannot be matched with the new value, as in an atomic list. */
  readonly oldSelf: CelValue | undefined
  readonly path: string
  readonly schema: Schema
}

export interface Verdict {
  readonly error?: FieldError
  /** Set if the rule exceeded a cost or time limit. No further rules are then evaluated for the request. */
  readonly isFinal?: true
  /** Set if the rule failed to compile or to evaluate, as opposed to evaluating to false. */
  readonly isFault?: true
}

const PASSED: Verdict = {}

export function judge(compiled: CompiledRule, subject: Subject, meter: CostMeter): Verdict {
  const { rule, expression } = compiled
  const type = typeOf(subject)
  if (expression === undefined) {
    return {
      error: invalidError(subject.path, type, `rule compile error: compilation failed: ${ruleText(rule)}`),
      isFault: true,
    }
  }
  const outcome = run(expression, compiled, subject, meter)
  if (outcome === true) return PASSED
  if (outcome instanceof CelCostError) return outOfBudget(rule, subject, type)
  if (outcome instanceof CelError)
    return { error: invalidError(subject.path, type, problemOf(outcome, rule)), isFault: true }
  const path = rule.fieldPath === undefined ? subject.path : joinFieldPath(subject, rule.fieldPath)
  const message = messageOf(compiled, subject, meter)
  if (message instanceof CelCostError) return outOfBudget(rule, subject, type)
  return { error: findingOf(rule, path, subject.value, message) }
}

type Outcome = CelValue | CelError | CelCostError

function run(expression: Expression, compiled: CompiledRule, subject: Subject, meter: CostMeter): Outcome {
  try {
    return expression.evaluate({ self: subject.self, oldSelf: oldSelfOf(compiled, subject) }, meter)
  } catch (error) {
    if (error instanceof CelError || error instanceof CelCostError) return error
    throw error
  }
}

function oldSelfOf({ isOldSelfOptional }: CompiledRule, { oldSelf }: Subject): CelValue | undefined {
  if (!isOldSelfOptional) return oldSelf
  return oldSelf === undefined ? NONE : new OptionalValue(oldSelf)
}

/**
 * Returns the schema type, such as `object`. The error of a rule that cannot be evaluated shows it in place of the
 * value, which may be large.
 */
function typeOf({ schema }: Subject): string {
  return schema.type ?? ''
}

function ruleText({ rule, message }: ValidationRule): string {
  return message === undefined || message === '' ? rule.trim() : message.trim()
}

function problemOf(error: CelError, rule: ValidationRule): string {
  if (error.code === 'evaluation') return `${error.message} evaluating rule: ${ruleText(rule)}`
  return (
    `'${error.message}': call arguments did not match a supported operator, function or macro signature for rule: ` +
    ruleText(rule)
  )
}

function outOfBudget(rule: ValidationRule, { path }: Subject, type: string): Verdict {
  const problem = 'no further validation rules will be run due to call cost exceeds limit for rule'
  const detail = `'operation cancelled: actual cost limit exceeded': ${problem}: ${ruleText(rule)}`
  return { error: invalidError(path, type, detail), isFinal: true, isFault: true }
}

/**
 * Returns the message of a failed rule. This is the result of `messageExpression` if that is a single line within the
 * length limit. Otherwise it is the static `message`, or a text that quotes the rule.
 */
function messageOf(compiled: CompiledRule, subject: Subject, meter: CostMeter): string | CelCostError {
  const { rule, messageExpression } = compiled
  const fallback =
    rule.message === undefined || rule.message === '' ? `failed rule: ${rule.rule.trim()}` : rule.message.trim()
  if (messageExpression === undefined) return fallback
  const outcome = run(messageExpression, compiled, subject, meter)
  if (outcome instanceof CelCostError) return outcome
  if (typeof outcome !== 'string') return fallback
  const text = outcome.trim()
  return text === '' || text.length > MAX_MESSAGE || /[\n\r]/.test(text) ? fallback : text
}

/** The maximum length of the message that a rule computes. [k8s: messageExpression] */
const MAX_MESSAGE = 5120

/** Returns the field error for a failed rule. It quotes the value only if that is a scalar, because an object or list may be large. */
function findingOf({ reason }: ValidationRule, path: string, value: unknown, message: string): FieldError {
  switch (reason) {
    case 'FieldValueForbidden':
      return forbiddenError(path, message)
    case 'FieldValueRequired':
      return requiredError(path, message)
    case 'FieldValueDuplicate':
      return isScalar(value)
        ? duplicateError(path, value)
        : { reason: 'FieldValueDuplicate', field: path, message: 'Duplicate value' }
    default:
      return isScalar(value)
        ? invalidError(path, value, message)
        : { reason: 'FieldValueInvalid', field: path, message: `Invalid value: ${message}` }
  }
}

function isScalar(value: unknown): boolean {
  return typeof value !== 'object'
}

const SEGMENT = /\.([^.[\]]+)|\['((?:[^'\\]|\\.)*)'\]/g

/**
 * Appends a rule's `fieldPath` to the path of the checked value. The result shows a field after a dot and a map key in
 * brackets, whichever notation the rule used.
 */
function joinFieldPath(subject: Subject, fieldPath: string): string {
  let [path, schema]: [string, Schema | undefined] = ['', subject.schema]
  for (const [, name, quoted = ''] of fieldPath.matchAll(SEGMENT)) {
    const key = name ?? quoted.replace(/\\(.)/g, '$1')
    const entries: Schema['additionalProperties'] = schema?.additionalProperties
    path = typeof entries === 'object' ? keyPath(path, key) : childPath(path, key)
    schema = typeof entries === 'object' ? entries : own(schema?.properties, key)
  }
  return childPath(subject.path, path)
}
