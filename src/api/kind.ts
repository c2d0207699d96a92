/** Builds the schema of a kind, and the TypeScript type derived from it. */

import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { type Input, optional, text } from './field.ts'
import type { DraftObject, KubeObject, ObjectMeta } from './resource.ts'

const API_VERSION =
  'Version of the schema of this object. Servers convert known schemas to the latest and may refuse unknown ones.'
const KIND = 'The kind of this object, in CamelCase. Immutable.'

/**
 * Returns the schema of a whole object with the given spec and status. The fields of `metadata` are not listed, because
 * the API server validates them itself.
 */
export const kindSchema = <S extends TSchema>(description: string, spec: S, status?: TSchema) =>
  Type.Object(
    {
      apiVersion: optional(text(API_VERSION)),
      kind: optional(text(KIND)),
      metadata: Type.Unsafe<ObjectMeta>({ type: 'object', description: 'Standard object metadata.' }),
      spec,
      ...(status === undefined ? {} : { status: optional(status) }),
    },
    { description },
  )

/** An object as an API server returns it. Its defaults are filled in, but `status` may be missing. */
export interface ObjectWithStatus<Spec extends TSchema, Status extends TSchema> extends KubeObject {
  spec: Static<Spec>
  status?: Static<Status>
}

export interface ObjectWithoutStatus<Spec extends TSchema> extends KubeObject {
  spec: Static<Spec>
}

/** An object as it is written in a manifest, where fields with a default may be left out. */
export interface InputWithStatus<Spec extends TSchema, Status extends TSchema> extends DraftObject {
  spec: Input<Spec>
  status?: Input<Status>
}
