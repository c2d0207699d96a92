/** Checks that a version's schema is structural, and that its root is compatible with a status subresource. */
import { validateRuleTexts } from '../cel/load.ts'
import { childPath, forbiddenError, invalidError } from '../schema/field-error.ts'
import { type JsonObject, own } from '../schema/json.ts'
import type { FieldError } from '../schema/schema.ts'
import { isSet, textOf } from '../schema/schema-node.ts'
import { checkStructural } from '../schema/structural.ts'

/**
 * The keywords allowed at the root of a schema that has a status subresource. The status must be valid on its own, so
 * keywords such as `oneOf`, which could tie it to other fields, are excluded.
 */
const ROOT_KEYWORDS = [
  'description',
  'type',
  'format',
  'title',
  'maximum',
  'exclusiveMaximum',
  'minimum',
  'exclusiveMinimum',
  'maxLength',
  'minLength',
  'pattern',
  'maxItems',
  'minItems',
  'uniqueItems',
  'multipleOf',
  'required',
  'items',
  'properties',
  'externalDocs',
  'example',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-validations',
]

interface SchemaUse {
  readonly hasStatus: boolean
  /** True if an update leaves the schema unchanged. Only the total cost of its CEL rules is then limited, not the cost of each rule. */
  readonly isKept: boolean
}

export function checkSchema(schema: JsonObject, path: string, { hasStatus, isKept }: SchemaUse): FieldError[] {
  const errors = checkForm(schema, path, hasStatus)
  // CEL rules are compiled only if the schema is valid, because compiling needs the types that the schema declares.
  return errors.length > 0 ? errors : [...validateRuleTexts(schema, path, isKept)]
}

function checkForm(schema: JsonObject, path: string, hasStatus: boolean): FieldError[] {
  return [
    ...(hasStatus ? checkRoot(schema, path) : []),
    ...(own(schema, 'nullable') === true
      ? [forbiddenError(childPath(path, 'nullable'), 'nullable cannot be true at the root')]
      : []),
    ...checkStructural(schema, path),
  ]
}

function checkRoot(schema: JsonObject, path: string): FieldError[] {
  const type = textOf(schema, 'type')
  const errors: FieldError[] = []
  if (type !== '' && type !== 'object') {
    const detail = 'only "object" is allowed as the type at the root of the schema if the status subresource is enabled'
    errors.push(invalidError(childPath(path, 'type'), type, detail))
  } else if (Object.keys(schema).some((keyword) => isSet(schema[keyword]) && !ROOT_KEYWORDS.includes(keyword))) {
    const allowed = ROOT_KEYWORDS.join(' ')
    const detail = `only [${allowed}] fields are allowed at the root of the schema if the status subresource is enabled`
    errors.push(invalidError(path, schema, detail))
  }
  return errors
}
