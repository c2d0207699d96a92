/** Checks the validations of a policy against the schemas of the kinds that it matches. The findings are only warnings. */

import { kindText } from '../../../../base/quote-go.ts'
import type { Steps } from '../../../../base/steps.ts'
import { REF_PREFIX, resolveBuiltin } from '../../builtin/schemas.ts'
import { type CelType, DYN } from '../../cel/cel-type.ts'
import { declareType } from '../../cel/declare.ts'
import type { Registry } from '../../registry/registry.ts'
import { apiVersionOf, type ResourceDefinition } from '../../registry/resource-definition.ts'
import { GO_BYTES } from '../../schema/formats.ts'
import { referenceOf } from '../../schema/resolve-schema.ts'
import type { Schema } from '../../schema/schema.ts'
import { COMPILATION_FAILED, compileProgram, compileVariables } from './compile.ts'
import { OF_AUTHORIZER, OF_REQUEST } from './declarations.ts'
import type { PolicySpec } from './kinds.ts'

/** The maximum number of kinds against which one policy is type-checked `[k8s]`. */
const MAX_KINDS = 10

interface ExpressionWarning {
  readonly fieldRef: string
  readonly warning: string
}

export function* checkTypes(registry: Registry, spec: PolicySpec): Steps<ExpressionWarning[]> {
  const { paramKind, variables = [], validations = [] } = spec
  const params = paramKind && { params: typeOf(registry.findKind(paramKind)) }
  const expressions = validations.flatMap((validation, index) =>
    (['expression', 'messageExpression'] as const)
      .filter((field) => validation[field] !== undefined)
      .map((field) => ({
        fieldRef: `spec.validations[${index}].${field}`,
        text: validation[field] ?? '',
        found: [] as string[],
      })),
  )
  for (const definition of kindsOf(registry, spec)) {
    const object = typeOf(definition)
    const given = { ...OF_REQUEST, ...OF_AUTHORIZER, ...params, object, oldObject: object }
    const declared = { ...given, variables: compileVariables(variables, given).type }
    const kind = kindText({ apiVersion: apiVersionOf(definition.group, definition.version), kind: definition.kind })
    for (const { text, found } of expressions) {
      const { problem } = compileProgram(text, declared)
      if (problem !== undefined) found.push(`${kind}: ${problem.replace(COMPILATION_FAILED, '')}\n`)
      yield
    }
  }
  return expressions
    .filter(({ found }) => found.length > 0)
    .map(({ fieldRef, found }) => ({ fieldRef, warning: found.join('\n') }))
}

/** Returns the kinds that the policy's resource rules name explicitly. Wildcards and subresources are not type-checked. */
function kindsOf(registry: Registry, { matchConstraints }: PolicySpec): ResourceDefinition[] {
  const isNamed = ({ group, version, plural }: ResourceDefinition): boolean =>
    (matchConstraints?.resourceRules ?? []).some(
      (rule) =>
        rule.apiGroups?.includes(group) && rule.apiVersions?.includes(version) && rule.resources?.includes(plural),
    )
  const key = ({ group, version, kind }: ResourceDefinition): string => `${group} ${version} ${kind}`
  const named = registry.all().filter(isNamed)
  return named.sort((left, right) => (key(left) < key(right) ? -1 : 1)).slice(0, MAX_KINDS)
}

const TYPE_META: Readonly<Record<string, Schema>> = {
  apiVersion: { type: 'string' },
  kind: { type: 'string' },
  metadata: { $ref: `${REF_PREFIX}io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta` },
}

function typeOf(definition: ResourceDefinition | undefined): CelType {
  if (definition === undefined) return DYN
  const schema = definition.schema()
  return declareType(inline({ ...schema, properties: { ...schema.properties, ...TYPE_META } }, []), false) ?? DYN
}

/** Returns `schema` with each `$ref` replaced by the schema that it refers to. A recursive reference becomes an object without fields. */
function inline(schema: Schema, followed: readonly string[]): Schema {
  const ref = referenceOf(schema)
  if (ref !== undefined)
    return followed.includes(ref) ? { type: 'object' } : inline(resolveBuiltin(ref), [...followed, ref])
  const { properties = {}, items, additionalProperties: rest, format } = schema
  return {
    ...schema,
    properties: Object.fromEntries(Object.entries(properties).map(([name, field]) => [name, inline(field, followed)])),
    ...(items !== undefined && { items: inline(items, followed) }),
    ...(typeof rest === 'object' && { additionalProperties: inline(rest, followed) }),
    ...(format === GO_BYTES && { format: 'byte' }),
  }
}
