/** Defines the types and helpers that creates, updates and deletions share. */

import type { Steps } from '../../../base/steps.ts'
import type { Caller } from '../admission/chain.ts'
import type { Change } from '../admission/plugin.ts'
import { errorsOf } from '../builtin/validation/field.ts'
import { badRequest } from '../errors.ts'
import type { Entry } from '../store/entry.ts'
import { StaleEntryError } from '../store/store.ts'
import type { WriteCore } from './core.ts'
import type { FieldFindings } from './field-findings.ts'
import type { FieldOwners } from './field-owners.ts'
import { dependsOnSiblings, storageName } from './kind-traits.ts'
import type { DraftMeta } from './object-meta.ts'
import type { ResourceDefinition, StoredMeta, StoredObject } from './resource-definition.ts'

export interface WriteRequest {
  readonly definition: ResourceDefinition
  /** The namespace in the URL. It is absent for cluster-scoped kinds. */
  readonly namespace?: string | undefined
  readonly findings: FieldFindings
  /** If true, the write is validated and admitted, but its result is not stored. */
  readonly dryRun: boolean
  /** Computes the new `managedFields` for a client's write. If it is unset, they are left unchanged. */
  readonly owners?: FieldOwners
  /** The client, as admission sees it. If it is unset, the write skips admission. */
  readonly caller?: Caller
}

export interface Written {
  readonly object: StoredObject
  /** The entry in the store. It is absent after a dry run, and if the write removed the object. */
  readonly entry?: Entry
  /** False if the write changed nothing and was therefore not stored. */
  readonly changed: boolean
}

/** Describes a write of one object to admission. */
export function changeOf(
  definition: ResourceDefinition,
  { subresource }: Caller,
  object: StoredObject | undefined,
  oldObject?: StoredObject,
): Change {
  const { name = '', namespace = '' } = (oldObject ?? object)?.metadata ?? {}
  const operation = object === undefined ? 'DELETE' : oldObject === undefined ? 'CREATE' : 'UPDATE'
  const isNamespace = definition.plural === 'namespaces' && definition.group === ''
  return { operation, definition, subresource, namespace: isNamespace ? name : namespace, name, object, oldObject }
}

/**
 * Runs validating admission, and returns a function that must be called right before the object is stored.
 * @throws ApiError if admission refuses the object. The returned function can also throw a StaleEntryError, which
 * restarts the write.
 */
export function* admitValid(
  { store }: WriteCore,
  { definition, caller }: WriteRequest,
  object: StoredObject,
  old?: StoredObject,
): Steps<() => void> {
  const siblings = dependsOnSiblings(definition) ? store.collection(storageName(definition)) : undefined
  const revision = siblings?.revision
  const commit = caller && (yield* caller.chain.validate(caller, changeOf(definition, caller, object, old)))
  return () => {
    // Another Service may have taken this Service's cluster IP or node port while the write waited for admission.
    if (siblings?.revision !== revision && errorsOf(definition.strategy?.validate, object).length > 0)
      throw new StaleEntryError('an address was taken')
    commit?.()
  }
}

/**
 * Returns the namespace from the URL, or undefined for a cluster-scoped kind, whatever the body says.
 * @throws ApiError 400 if the body names another namespace
 */
export function placeInNamespace(request: WriteRequest, meta: DraftMeta): string | undefined {
  const { definition, namespace } = request
  if (!definition.namespaced) return undefined
  if (meta.namespace !== undefined && meta.namespace !== namespace) {
    throw badRequest(`the namespace of the provided object does not match the namespace sent on the request`)
  }
  return namespace
}

/** Returns the metadata with its fields in the order in which responses show them, and without absent fields. */
export function orderMeta(meta: StoredMeta): StoredMeta {
  const { name, generateName, namespace, uid, resourceVersion, generation, creationTimestamp, ...rest } = meta
  return {
    name,
    ...(generateName === undefined ? {} : { generateName }),
    ...(namespace === undefined ? {} : { namespace }),
    uid,
    resourceVersion,
    ...(generation === undefined ? {} : { generation }),
    creationTimestamp,
    ...rest,
  }
}
