/** Connects informers to controllers, by mapping each changed object to the keys that must be reconciled. */
import type { KubeObject, OwnerReference } from '../../api/resource.ts'
import type { Informer } from '../cache/informer.ts'
import { keyOf, objectKey } from '../object-key.ts'
import type { Controller } from './reconcile-loop.ts'

/** A function that returns the keys to reconcile when the given object changes. */
export type KeysOf<T> = (object: Readonly<T>) => readonly string[]

/**
 * Enqueues keys whenever an object changes, and at once for the objects that the informer already has. It enqueues the
 * keys of both the new and the old state, because an object that moves to another owner concerns both owners. Returns a
 * function that unsubscribes.
 */
export function enqueueOnChange<T extends KubeObject>(
  informer: Informer<T>,
  controller: Pick<Controller, 'enqueue'>,
  keysOf: KeysOf<T> = (object) => [objectKey(object as T)],
): () => void {
  return informer.on(({ object, old }) => {
    const keys = new Set([...keysOf(object), ...(old === undefined ? [] : keysOf(old))])
    for (const key of keys) controller.enqueue(key)
  })
}

/** Returns a function that maps an object to the keys of its owners of one kind. The owners are taken to be in the object's namespace. */
export function ownerKeys(kind: string): KeysOf<KubeObject> {
  const isOfKind = (owner: OwnerReference): boolean => owner.kind === kind
  return ({ metadata }) =>
    (metadata.ownerReferences ?? []).filter(isOfKind).map(({ name }) => keyOf(metadata.namespace, name))
}
