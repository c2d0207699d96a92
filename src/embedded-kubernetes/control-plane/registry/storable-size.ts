/** The size limit of etcd. It is applied to the kinds that kube-apiserver stores as JSON; the others are smaller there than here. */

import type { Steps } from '../../../base/steps.ts'
import { ApiError, tooLarge } from '../errors.ts'
import type { Entry } from '../store/entry.ts'
import { prepareText } from '../store/object-text.ts'
import type { ResourceDefinition, StoredObject } from './resource-definition.ts'

const MAX_BYTES = 1.5 * 1024 * 1024

/**
 * Runs `prepareText`. As in kube-apiserver, an object that fits only without its managed fields loses them. One that an earlier release
 * stored beyond the limit stays writable.
 * @throws ApiError 500
 */
export function* prepareToStore(definition: ResourceDefinition, object: StoredObject, current?: Entry): Steps {
  const parts = yield* prepareText(object)
  if (definition.origin !== 'custom' && definition.kind !== 'CustomResourceDefinition') return
  const rest = [JSON.stringify({ ...object.metadata, managedFields: undefined }), parts.fields]
  if (fits([...rest, parts.managedFields]) || (current !== undefined && !fits([current.text]))) return
  if (!fits(rest)) throw new ApiError(500, '', 'etcdserver: request is too large')
  delete object.metadata.managedFields
  yield* prepareText(object)
}

/** A character takes at most three bytes, so those of most objects need not be counted. */
function fits(texts: readonly string[]): boolean {
  const sum = (sizeOf: (text: string) => number) => texts.reduce((total, text) => total + sizeOf(text), 0)
  return sum((text) => 3 * text.length) <= MAX_BYTES || sum((text) => Buffer.byteLength(text)) <= MAX_BYTES
}

/** Four times what etcd takes by default. Without a limit, patches could grow an object until every write to it is slow. */
const MAX_OBJECT_LENGTH = 6 * 1024 * 1024

/** An object that is past the limit may still shrink, so that its finalizers can be removed. @throws ApiError 413 */
export function refuseGrowth({ text }: Entry, object: StoredObject): void {
  if (text.length > MAX_OBJECT_LENGTH && JSON.stringify(object).length > text.length) throw tooLarge(MAX_OBJECT_LENGTH)
}
