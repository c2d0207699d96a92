/** Checks the name, UID and resourceVersion in the body of an update against the object that it replaces. */
import { ApiError, badRequest, conflict, invalid, MODIFIED } from '../errors.ts'
import { invalidError } from '../schema/field-error.ts'
import { keyOf } from '../store/entry.ts'
import type { DecodedObject } from './decode-object.ts'
import { etcdPrefix, needsRevisionOnUpdate } from './kind-traits.ts'
import type { ResourceDefinition, StoredMeta } from './resource-definition.ts'

export function checkIdentity(
  definition: ResourceDefinition,
  incoming: DecodedObject,
  old: StoredMeta,
  isPatch: boolean,
): void {
  const { name, uid, resourceVersion } = incoming.meta
  checkName(name, old.name, isPatch)
  if (uid !== undefined && uid !== old.uid && !isPatch) throw wrongUid(definition, uid, old)
  if (resourceVersion !== undefined && !/^\d+$/.test(resourceVersion)) {
    throw new ApiError(500, '', `strconv.ParseUint: parsing ${JSON.stringify(resourceVersion)}: invalid syntax`)
  }
  const stated = resourceVersion !== undefined && resourceVersion !== '0'
  if (stated && resourceVersion !== old.resourceVersion) throw conflict(definition, old.name, MODIFIED)
  if (!stated && !isPatch && needsRevisionOnUpdate(definition)) {
    const missing = invalidError('metadata.resourceVersion', 0, 'must be specified for an update')
    throw invalid({ group: definition.group, kind: definition.plural }, old.name, [missing])
  }
}

export function wrongUid(
  definition: ResourceDefinition,
  uid: string,
  old: Pick<StoredMeta, 'namespace' | 'name' | 'uid'>,
): ApiError {
  const key = `${etcdPrefix(definition)}/${keyOf(old.namespace, old.name)}`
  const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${old.uid}`
  const message = `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ${why}`
  return conflict(definition, old.name, message)
}

export function checkName(name: string | undefined, expected: string, isPatch: boolean): void {
  if (name === expected || (name === undefined && isPatch)) return
  if (name === undefined) {
    throw badRequest(`the name of the object (${expected} based on URL) was undeterminable: name must be provided`)
  }
  throw badRequest(`the name of the object (${name}) does not match the name on the URL (${expected})`)
}
