/** The entry point to the CEL validation rules of schemas. Their evaluator is loaded on first use. */

import { createRequire } from 'node:module'
import { extname } from 'node:path'
import type { Steps } from '../../../base/steps.ts'
import { invalidError } from '../schema/field-error.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import type { FieldError, Schema } from '../schema/schema.ts'
import { hasRulesBelow } from '../schema/schema-search.ts'
import type * as Cel from './index.ts'

type CelModule = Pick<typeof Cel, 'compileErrors' | 'evaluateRules'>

const require = createRequire(import.meta.url)
let loaded: CelModule | undefined

/**
 * Loads the CEL evaluator with `require`, because the writes that need it cannot await an import. The path takes this
 * file's own extension, because the code runs both from its `.ts` sources and from the built `.js` files.
 */
function loadCel(): CelModule {
  loaded ??= require(`./index${extname(import.meta.url)}`) as CelModule
  return loaded
}

/** The schema errors after which no CEL rule is evaluated, because the rules could not rely on the shape of the value. */
const BLOCKING: ReadonlySet<FieldError['reason']> = new Set([
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueNotSupported',
  'FieldValueTypeInvalid',
])

const UNCHECKED =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation'

/**
 * Evaluates the rules on `value`, a whole resource. `found` holds its schema errors, and `old` is the object that an update replaces.
 * Returns no errors for a schema without rules.
 */
export function* validateRules(
  schema: Schema,
  value: unknown,
  found: readonly FieldError[],
  old?: unknown,
): Steps<readonly FieldError[]> {
  if (!hasRulesBelow(schema)) return []
  if (found.some(({ reason }) => BLOCKING.has(reason))) return [invalidError('<nil>', null, UNCHECKED)]
  return yield* loadCel().evaluateRules({ schema, value, old })
}

/**
 * Validates the rules in the structural CRD schema at `path`. `isKept` means that a CRD update leaves the schema
 * unchanged, in which case a single rule may exceed the cost limit.
 */
export function validateRuleTexts(schema: JsonObject, path: string, isKept = false): readonly FieldError[] {
  return mentionsRules(schema) ? loadCel().compileErrors(schema, path, isKept) : []
}

function mentionsRules(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(mentionsRules)
  if (!isObject(value)) return false
  return Object.keys(value).some((key) => key === 'x-kubernetes-validations' || mentionsRules(value[key]))
}
