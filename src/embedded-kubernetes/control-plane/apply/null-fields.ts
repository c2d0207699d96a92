/**
 * Finds the nulls that an apply leaves in a custom resource. A map or list becomes null when its last owned entry is
 * removed, which the schema may forbid. Like kube-apiserver, this server rejects such an apply, so the owner must apply
 * an empty value first.
 */

import { fieldSchema } from '../schema/default.ts'
import { childPath, indexPath } from '../schema/field-error.ts'
import { isObject } from '../schema/json.ts'
import type { FieldError, Schema } from '../schema/schema.ts'
import { checkType } from '../schema/validate-type.ts'

/**
 * Returns an error for each null field in `value` that the schema neither allows nor replaces with a default. `parent`
 * is the field path of `value`.
 */
export function nullErrors(schema: Schema, value: unknown, parent = ''): FieldError[] {
  const errors: FieldError[] = []
  visitField(schema, value, '', { parent, errors })
  return errors
}

interface Walk {
  readonly parent: string
  readonly errors: FieldError[]
}

function visit(schema: Schema, value: unknown, path: string, walk: Walk): void {
  if (Array.isArray(value)) {
    const { items } = schema
    if (items === undefined) return
    for (const [index, item] of value.entries()) visit(items, item, indexPath(path, index), walk)
  } else if (isObject(value)) {
    for (const [name, field] of Object.entries(value))
      visitField(fieldSchema(schema, name), field, childPath(path, name), walk)
  }
}

function visitField(schema: Schema | undefined, field: unknown, path: string, walk: Walk): void {
  if (schema === undefined) return
  if (field !== null) {
    visit(schema, field, path, walk)
    return
  }
  const error =
    schema.default === undefined
      ? checkType(schema, null, path, path === '' ? walk.parent : childPath(walk.parent, path))
      : undefined
  if (error !== undefined) walk.errors.push(error)
}
