/** Compiles the rules of a schema on first use, and caches them while the schema is in use. */
import type { Schema, ValidationRule } from '../schema/schema.ts'
import { BOOL, type CelType, optionalOf } from './cel-type.ts'
import { compileExpression, type Expression } from './compile-expression.ts'
import { declareType } from './declare.ts'

export interface CompiledRule {
  readonly rule: ValidationRule
  /** The compiled rule. It is undefined if the rule does not compile, which can happen in a CRD that was stored earlier. */
  readonly expression: Expression | undefined
  readonly messageExpression: Expression | undefined
  /** True if the rule refers to `oldSelf`, which makes it a transition rule. */
  readonly usesOldSelf: boolean
  readonly isOldSelfOptional: boolean
}

const compiled = new WeakMap<Schema, readonly CompiledRule[]>()
const NO_RULES: readonly CompiledRule[] = []

export function compiledRules(schema: Schema, isRoot: boolean): readonly CompiledRule[] {
  const rules = schema['x-kubernetes-validations']
  if (rules === undefined) return NO_RULES
  return compiled.getOrInsertComputed(schema, () => {
    const type = declareType(schema, isRoot || undefined)
    return type === undefined ? NO_RULES : rules.map((rule) => compileRule(rule, type))
  })
}

/** Returns the types of the variables that a rule may use, `self` and `oldSelf`. */
export function variablesOf(rule: ValidationRule, type: CelType): Readonly<Record<string, CelType>> {
  return { self: type, oldSelf: rule.optionalOldSelf === true ? optionalOf(type) : type }
}

function compileRule(rule: ValidationRule, type: CelType): CompiledRule {
  const variables = variablesOf(rule, type)
  const expression = expressionOf(rule.rule, variables)
  return {
    rule,
    expression: expression?.type.kind === BOOL.kind ? expression : undefined,
    messageExpression:
      rule.messageExpression === undefined ? undefined : expressionOf(rule.messageExpression, variables),
    usesOldSelf: expression?.mentions.has('oldSelf') ?? false,
    isOldSelfOptional: rule.optionalOldSelf === true,
  }
}

function expressionOf(text: string, variables: Readonly<Record<string, CelType>>): Expression | undefined {
  const result = compileExpression(text, variables)
  return result.ok ? result.expression : undefined
}
