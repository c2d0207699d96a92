/**
 * Evaluates the CRD validation rules (`x-kubernetes-validations`) of a schema from the top down, with fields in schema
 * order. A transition rule, which uses `oldSelf`, is skipped where there is no old value, unless it sets
 * `optionalOldSelf`. If any other rule is false for a value that an update leaves unchanged, that is not an error.
 * Kubernetes calls this validation ratcheting.
 * Unlike kube-apiserver, this server sends no warning about such a value.
 */

import type { Steps } from '../../../base/steps.ts'
import { type Correlated, correlateField, isUnchanged, itemCorrelator } from '../schema/correlate.ts'
import { childPath, indexPath, keyPath } from '../schema/field-error.ts'
import { isObject, type JsonObject, MAX_DEPTH, own } from '../schema/json.ts'
import type { FieldError, Schema } from '../schema/schema.ts'
import { hasRulesBelow } from '../schema/schema-search.ts'
import { NO_FIELD } from '../schema/validate-scalar.ts'
import type { CelValue } from './cel-value.ts'
import { CALL_COST_LIMIT, CostMeter, REQUEST_COST_LIMIT, REQUEST_TIME_LIMIT_MS } from './cost.ts'
import { judge, type Subject } from './judge.ts'
import { type CompiledRule, compiledRules } from './schema-rules.ts'
import { toCelValue } from './values.ts'

export interface RuleRequest {
  /** The schema of the whole resource. */
  readonly schema: Schema
  readonly value: unknown
  /** The object that an update replaces. */
  readonly old?: unknown
}

/** Returns the errors of all rules. Evaluation stops when a rule exhausts the budget. */
export function* evaluateRules({ schema, value, old }: RuleRequest): Steps<FieldError[]> {
  if (!hasRulesBelow(schema)) return []
  const walk: Walk = {
    errors: [],
    remaining: REQUEST_COST_LIMIT,
    deadline: performance.now() + REQUEST_TIME_LIMIT_MS,
  }
  const correlated = old === undefined ? undefined : { value: old, schema }
  yield* visit(walk, { schema, value, old: correlated, path: '', isRoot: true, depth: 0, isKept: () => false })
  return walk.errors.map((error) => (error.field === '' ? { ...error, field: NO_FIELD } : error))
}

interface Walk {
  readonly errors: FieldError[]
  /** The remaining cost budget of the request; negative once exhausted. */
  remaining: number
  /**
   * The `performance.now()` time at which evaluation is stopped. It is extended by the time that the server spends on
   * other requests meanwhile.
   */
  deadline: number
}

interface Place {
  readonly schema: Schema
  readonly value: unknown
  readonly old: Correlated | undefined
  readonly path: string
  readonly isRoot: boolean
  readonly depth: number
  /**
   * Reports whether the update leaves a value unchanged, namely the nearest enclosing one that can be matched with an
   * old value. If so, a rule that is false is ignored, unless it uses `oldSelf`. It is called only when a rule fails.
   */
  readonly isKept: () => boolean
}

function* visit(walk: Walk, place: Place): Steps {
  if (place.value === null || place.value === undefined || place.depth > MAX_DEPTH) return
  const { value, old } = place
  let unchanged: boolean | undefined
  const isKept = old === undefined ? place.isKept : () => (unchanged ??= isUnchanged(value, old))
  yield* applyRules(walk, place, isKept)
  if (walk.remaining < 0) return
  if (Array.isArray(place.value)) yield* visitItems(walk, { ...place, isKept }, place.value)
  else if (isObject(place.value)) yield* visitFields(walk, { ...place, isKept }, place.value)
}

function* applyRules(walk: Walk, place: Place, isKept: () => boolean): Steps {
  const rules = compiledRules(place.schema, place.isRoot)
  if (rules.length === 0) return
  const subject = subjectAt(place)
  for (const rule of rules) {
    if (!isSkipped(rule, subject)) applyRule(walk, rule, subject, isKept)
    const pausedAt = performance.now()
    yield
    walk.deadline += performance.now() - pausedAt
    if (walk.remaining < 0) return
  }
}

function applyRule(walk: Walk, rule: CompiledRule, subject: Subject, isKept: () => boolean): void {
  const meter = new CostMeter(Math.min(CALL_COST_LIMIT, walk.remaining), walk.deadline)
  const { error, isFinal, isFault } = judge(rule, subject, meter)
  walk.remaining = isFinal ? -1 : walk.remaining - meter.spent
  if (error !== undefined && (rule.usesOldSelf || isFault === true || !isKept())) walk.errors.push(error)
}

function subjectAt({ schema, value, old, path, isRoot }: Place): Subject {
  const convert = (part: unknown): CelValue => toCelValue(part, schema, isRoot || undefined)
  const oldSelf = old === undefined || old.value === null ? undefined : convert(old.value)
  return { self: convert(value), oldSelf, path, schema, value }
}

function isSkipped(rule: CompiledRule, { oldSelf }: Subject): boolean {
  return rule.usesOldSelf && oldSelf === undefined && !rule.isOldSelfOptional
}

function* visitItems(walk: Walk, place: Place, value: readonly unknown[]): Steps {
  const { items } = place.schema
  if (items === undefined || !hasRulesBelow(items)) return
  const correlate = itemCorrelator(place.old)
  for (const [index, item] of value.entries()) {
    yield* visit(walk, inside(place, items, { value: item, old: correlate(item), path: indexPath(place.path, index) }))
    if (walk.remaining < 0) return
  }
}

function* visitFields(walk: Walk, place: Place, value: JsonObject): Steps {
  for (const { key, schema, path } of fieldsOf(place, value)) {
    yield* visit(walk, inside(place, schema, { value: value[key], old: correlateField(place.old, key), path }))
    if (walk.remaining < 0) return
  }
}

interface FieldPlace {
  readonly key: string
  readonly schema: Schema
  readonly path: string
}

function fieldsOf({ schema, path }: Place, value: JsonObject): FieldPlace[] {
  const fields: FieldPlace[] = []
  for (const key in schema.properties) {
    const property = Object.hasOwn(value, key) ? own(schema.properties, key) : undefined
    if (property !== undefined && hasRulesBelow(property)) {
      fields.push({ key, schema: property, path: childPath(path, key) })
    }
  }
  const rest = schema.additionalProperties
  if (typeof rest !== 'object' || !hasRulesBelow(rest)) return fields
  const keys = Object.keys(value).filter((key) => own(schema.properties, key) === undefined)
  return [...fields, ...keys.map((key) => ({ key, schema: rest, path: keyPath(path, key) }))]
}

function inside(place: Place, schema: Schema, part: Pick<Place, 'value' | 'old' | 'path'>): Place {
  return { ...part, schema, isRoot: false, depth: place.depth + 1, isKept: place.isKept }
}
