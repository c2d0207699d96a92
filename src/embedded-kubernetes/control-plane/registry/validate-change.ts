/** Validates an update, according to whether it writes the object itself or one of its subresources. */

import type { Steps } from '../../../base/steps.ts'
import { errorsOf } from '../builtin/validation/field.ts'
import { invalidError } from '../schema/field-error.ts'
import { equalJson } from '../schema/json.ts'
import type { FieldError } from '../schema/schema.ts'
import { validateObject, withDecodingErrors } from './create-object.ts'
import type { DecodedObject } from './decode-object.ts'
import type { ResourceDefinition, SpecPart, StoredObject, Strategy } from './resource-definition.ts'
import { validateDeletionFinalizers, validateMetadata, validateMetadataUpdate } from './validate-metadata.ts'

export type UpdateTarget = 'object' | 'status' | 'finalize' | SpecPart

interface Change {
  readonly target: UpdateTarget
  readonly subresource?: string
  readonly incoming: DecodedObject
  readonly object: StoredObject
  readonly old: StoredObject
}

export function* validateChange(definition: ResourceDefinition, change: Change): Steps<FieldError[]> {
  const meta = change.object.metadata
  const old = change.old.metadata
  const updated = [
    ...(meta.uid === old.uid ? [] : [invalidError('metadata.uid', meta.uid, 'field is immutable')]),
    ...validateMetadataUpdate(meta, old),
  ]
  const keepsMeta = equalJson({ ...meta, managedFields: null }, { ...old, managedFields: null })
  return [
    ...updated,
    ...(keepsMeta ? [] : newErrors(change, ({ metadata }) => validateMetadata(definition, metadata))),
    ...newErrors(change, validateDeletionFinalizers),
    // These errors are listed twice on purpose. kube-apiserver reports them in its generic validation and again in that
    // of the kind `[k8s]`.
    ...updated,
    ...(yield* validateFields(definition, change)),
  ]
}

function* validateFields(definition: ResourceDefinition, change: Change): Steps<FieldError[]> {
  const { target, incoming, object, old } = change
  const { strategy = {} } = definition
  yield
  if (definition.origin === 'custom')
    return yield* validateObject(definition, object, { old, isStatus: target === 'status' })
  // A status or finalize write is not rejected for errors in the rest of the object.
  if (target === 'status' || target === 'finalize') return validateStatus(strategy, change)
  // Schema errors in the spec that was sent are dropped if the stored spec stays unchanged, as it does when the endpoint ignores the spec.
  const relevant = incoming.errors.filter(
    ({ field }) => !field.startsWith('spec.') || !equalJson(object['spec'], old['spec']),
  )
  const errors = newErrors(change, (one) => errorsOf(strategy.validate, one))
  const { validateUpdate } = target === 'object' ? strategy : target
  return [
    ...withDecodingErrors({ ...incoming, errors: relevant }, errors),
    ...errorsOf((next) => validateUpdate?.(next, next.with(old)), object),
  ]
}

function validateStatus(strategy: Strategy, change: Change): FieldError[] {
  const { object, old, subresource = '' } = change
  return [
    ...newErrors(change, (one) => errorsOf(strategy.validateStatus, one)),
    ...errorsOf((next) => strategy.validateStatusUpdate?.(next, next.with(old), subresource), object),
  ]
}

/**
 * Returns only the errors that the old object did not already have. Earlier releases of Kobe validated less, and the
 * objects that they stored must remain possible to change and finalize.
 */
function newErrors({ object, old }: Change, validate: (object: StoredObject) => FieldError[]): FieldError[] {
  const errors = validate(object)
  if (errors.length === 0) return errors
  const known = new Set(validate(old).map((error) => JSON.stringify(error)))
  return errors.filter((error) => !known.has(JSON.stringify(error)))
}
