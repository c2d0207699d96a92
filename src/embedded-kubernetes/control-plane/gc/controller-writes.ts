/**
 * Deletes and updates objects for the garbage collector and the namespace cleaner. These writes pass admission under
 * the ServiceAccount names that kube-controller-manager uses.
 */

import type { Steps } from '../../../base/steps.ts'
import type { AdmissionChain, Caller } from '../admission/chain.ts'
import { AUTHENTICATED_GROUP, serviceAccountGroups, serviceAccountUser } from '../auth/user.ts'
import { invalid } from '../errors.ts'
import type { Core } from '../registry/core.ts'
import {
  admitDeletion,
  type DeleteOptions,
  deleteObject,
  describeOptions,
  isReadyToGo,
} from '../registry/delete-object.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { validateChange } from '../registry/validate-change.ts'
import { changeOf } from '../registry/write-request.ts'
import type { Entry } from '../store/entry.ts'

export class ControllerWrites {
  readonly #core: Core
  readonly #chain: AdmissionChain
  readonly #user: Caller['user']

  constructor(core: Core, chain: AdmissionChain, serviceAccount: string) {
    this.#core = core
    this.#chain = chain
    this.#user = {
      name: serviceAccountUser('kube-system', serviceAccount),
      groups: [...serviceAccountGroups('kube-system'), AUTHENTICATED_GROUP],
    }
  }

  /**
   * Deletes an object if admission allows it.
   * @throws ApiError if the deletion is refused, StaleEntryError if the object has changed since `entry` was read, and
   * StoreError if the write fails.
   */
  *delete(definition: ResourceDefinition, entry: Entry, options: DeleteOptions): Steps {
    const caller = this.#caller({ kind: 'DeleteOptions', ...describeOptions(options) })
    yield* admitDeletion(this.#core, { definition: this.#versionOf(definition, entry), caller, options }, entry)
    deleteObject(this.#core, definition, entry, options)
  }

  /**
   * Stores `wanted` in place of `entry`. If the object is being deleted and no finalizer or grace period is left, it is
   * removed instead.
   * @throws ApiError if the update is refused, StaleEntryError if the object has changed since `entry` was read, and
   * StoreError if the write fails.
   */
  *update(definition: ResourceDefinition, entry: Entry, wanted: StoredObject): Steps<Entry> {
    const object = yield* this.#admitUpdate(this.#versionOf(definition, entry), wanted, entry.object)
    const { store } = this.#core
    const storage = storageName(definition)
    return isReadyToGo(definition, object)
      ? store.remove(storage, entry, object)
      : store.put(storage, entry.key, object, entry)
  }

  *#admitUpdate(definition: ResourceDefinition, wanted: StoredObject, old: StoredObject): Steps<StoredObject> {
    const caller = this.#caller({ kind: 'UpdateOptions' })
    const mutated = (yield* this.#chain.mutate(caller, changeOf(definition, caller, wanted, old))) ?? wanted
    const object = mutated === wanted ? wanted : yield* checked(definition, mutated, old)
    const commit = yield* this.#chain.validate(caller, changeOf(definition, caller, object, old))
    commit()
    return object
  }

  /** Returns the definition for the API version in which the object is stored, so that the object needs no conversion. */
  #versionOf(definition: ResourceDefinition, { object }: Entry): ResourceDefinition {
    return this.#core.registry.findKind(object) ?? definition
  }

  #caller(options: object): Caller {
    return {
      chain: this.#chain,
      user: this.#user,
      subresource: '',
      options: () => ({ apiVersion: 'meta.k8s.io/v1', ...options }),
      warn: () => undefined,
    }
  }
}

/**
 * Validates an object that admission has mutated, after restoring its original name, namespace and UID.
 * @throws ApiError 422 if the object is invalid.
 */
function* checked(definition: ResourceDefinition, mutated: StoredObject, old: StoredObject): Steps<StoredObject> {
  const incoming = { meta: mutated.metadata, fields: {}, errors: [] }
  const { name, namespace, uid } = old.metadata
  const object = { ...mutated, metadata: { ...mutated.metadata, name, uid, ...(namespace && { namespace }) } }
  const errors = yield* validateChange(definition, { target: 'object', incoming, object, old })
  if (errors.length > 0) throw invalid(definition, name, errors)
  return object
}
