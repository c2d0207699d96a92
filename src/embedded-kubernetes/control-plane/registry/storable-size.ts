/**
 * The size limit of etcd for one object. It is applied only to CRDs and custom resources, which kube-apiserver stores
 * as JSON. It stores other kinds as protobuf, which is smaller than the JSON here.
 */

import type { Steps } from '../../../base/steps.ts'
import { ApiError, tooLarge } from '../errors.ts'
import type { Entry } from '../store/entry.ts'
import { prepareText } from '../store/object-text.ts'
import type { ResourceDefinition, StoredObject } from './resource-definition.ts'

const MAX_BYTES = 1.5 * 1024 * 1024

/**
 * Serializes an object for the store and enforces etcd's size limit. As in kube-apiserver, an object that fits only
 * without its `managedFields` loses them. An object that an earlier release of Kobe stored beyond the limit stays
 * writable.
 * @throws ApiError 500 if the object is too large.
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

/**
 * Returns true if the texts together are within the size limit. A character takes at most three UTF-8 bytes, so for
 * most objects the length is enough and the bytes need not be counted.
 */
function fits(texts: readonly string[]): boolean {
  const sum = (sizeOf: (text: string) => number) => texts.reduce((total, text) => total + sizeOf(text), 0)
  return sum((text) => 3 * text.length) <= MAX_BYTES || sum((text) => Buffer.byteLength(text)) <= MAX_BYTES
}

/**
 * The length beyond which an object may not grow further, four times etcd's default limit. Without it, patches could
 * grow an object until every write to it is slow.
 */
const MAX_OBJECT_LENGTH = 6 * 1024 * 1024

/**
 * Refuses an update that enlarges an object which is already past the limit. Such an object may still shrink, so that
 * its finalizers can be removed.
 * @throws ApiError 413 if it would grow.
 */
export function refuseGrowth({ text }: Entry, object: StoredObject): void {
  if (text.length > MAX_OBJECT_LENGTH && JSON.stringify(object).length > text.length) throw tooLarge(MAX_OBJECT_LENGTH)
}
