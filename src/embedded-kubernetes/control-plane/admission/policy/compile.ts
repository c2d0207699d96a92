/** Compiles the expressions of a policy, once for each stored spec. */
import { memoize } from '../../../../base/memoize.ts'
import { BOOL, type CelType, DYN, formatType, listOf, NULL, STRING } from '../../cel/cel-type.ts'
import { compileExpression, type Expression } from '../../cel/compile-expression.ts'
import { JSON_PATCH } from '../../cel/compile-object.ts'
import type { Dialect } from '../../cel/compiled.ts'
import { formatIssues } from '../../cel/syntax.ts'
import { type Declarations, OF_AUTHORIZER, OF_REQUEST, objectOf } from './declarations.ts'
import type { NamedExpression, PolicySpec, Validation } from './kinds.ts'

export type Program =
  | { readonly text: string; readonly expression: Expression; readonly problem?: undefined }
  | { readonly text: string; readonly expression?: undefined; readonly problem: string }

export interface CompiledPolicy {
  readonly conditions: readonly Program[]
  readonly variables: readonly (readonly [name: string, program: Program])[]
  readonly validations: readonly { readonly source: Validation; readonly test: Program; readonly message?: Program }[]
  readonly annotations: readonly Program[]
  readonly mutations: readonly Program[]
}

const APPLY_CONFIGURATION: CelType = { kind: 'object', name: 'Object' }

export const COMPILATION_FAILED = 'compilation failed: '
export const INSTANTIATION_FAILED = 'program instantiation failed: '

/** Compiles one CEL expression. `wanted` lists the types that its result may have, and an empty list allows any type. */
export function compileProgram(
  text: string,
  declared: Declarations,
  wanted: readonly CelType[] = [],
  dialect: Dialect = 'admission',
): Program {
  const result = compileExpression(text, declared, undefined, dialect)
  if (!result.ok) {
    const { always, issues } = result
    if (always !== undefined) return { text, problem: `${INSTANTIATION_FAILED}${always}` }
    return { text, problem: `${COMPILATION_FAILED}${formatIssues(text, issues)}` }
  }
  const actual = resultName(result.expression.type)
  const names = wanted.map(resultName)
  if (names.length === 0 || names.includes(actual)) return { text, expression: result.expression }
  const expected = names.length === 1 ? names[0] : `one of [${names.join(' ')}]`
  return { text, problem: `must evaluate to ${expected} but got ${actual}` }
}

const resultName = (type: CelType): string => (type.kind === 'null' ? 'null_type' : formatType(type))

export function compileConditions(conditions: readonly NamedExpression[], hasParams: boolean): Program[] {
  const declared = { ...OF_REQUEST, ...OF_AUTHORIZER, ...(hasParams && { params: DYN }) }
  return conditions.map(({ expression = '' }) => compileProgram(expression.trim(), declared, [BOOL]))
}

/**
 * Compiles a policy's variables in order, so that each may refer to the earlier ones. The returned `type` is the CEL
 * type of `variables`, with one field for each.
 */
export function compileVariables(
  variables: readonly NamedExpression[],
  declared: Declarations,
): { programs: CompiledPolicy['variables']; type: CelType } {
  const fields = new Map<string, CelType>()
  const type = { ...objectOf('variables', {}), fields }
  const programs = variables.map(({ name, expression = '' }) => {
    const program = compileProgram(expression, { ...declared, variables: type })
    fields.set(name, variableType(program.expression?.type ?? DYN))
    return [name, program] as const
  })
  return { programs, type }
}

/**
 * Returns the declared type of a variable whose expression has `type`. Only scalars, lists and maps keep their type,
 * and others become `dyn` `[k8s]`.
 */
function variableType(type: CelType): CelType {
  if (['object', 'opaque', 'optional', 'type'].includes(type.kind)) return DYN
  return type.item === undefined ? type : { ...type, item: variableType(type.item) }
}

export const compilePolicy = memoize(compile)

function compile(spec: PolicySpec): CompiledPolicy {
  const { matchConditions = [], variables = [], validations = [], auditAnnotations = [], mutations = [] } = spec
  const given = { ...OF_REQUEST, ...(spec.paramKind && { params: DYN }) }
  const { programs, type } = compileVariables(variables, { ...given, ...OF_AUTHORIZER })
  const forMessages = { ...given, ...(variables.length + mutations.length > 0 && { variables: type }) }
  const all = { ...forMessages, ...OF_AUTHORIZER }
  return {
    conditions: compileConditions(matchConditions, spec.paramKind !== undefined),
    variables: programs,
    validations: validations.map((source) => ({
      source,
      test: compileProgram(source.expression ?? '', all, [BOOL]),
      ...(source.messageExpression && { message: compileProgram(source.messageExpression, forMessages, [STRING]) }),
    })),
    annotations: auditAnnotations.map(({ valueExpression = '' }) =>
      compileProgram(valueExpression.trim(), all, [STRING, NULL]),
    ),
    mutations: mutations.map(({ patchType, jsonPatch, applyConfiguration }) => {
      const [source, wanted] =
        patchType === 'JSONPatch' ? [jsonPatch, listOf(JSON_PATCH)] : [applyConfiguration, APPLY_CONFIGURATION]
      return compileProgram(source?.expression?.trim() ?? '', all, [wanted], 'mutation')
    }),
  }
}
