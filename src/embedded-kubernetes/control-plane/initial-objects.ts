/** Stores the `initialObjects` option in a new cluster, and tells those objects apart from the ones that clients write later. */

import { randomUUID } from 'node:crypto'
import type { ControlPlaneOptions, InitialObject } from './options.ts'
import { type Core, formatTime } from './registry/core.ts'
import { type Entry, keyOf } from './store/entry.ts'
import type { Store } from './store/store.ts'

/**
 * A marker that is stored after the last initial object, so every object with a higher revision was written later. No
 * API serves its resource.
 */
export const MARKER: InitialObject = {
  resource: 'initialobjects.internal',
  object: { apiVersion: 'internal/v1', kind: 'InitialObjects', metadata: { name: 'stored' } },
}

const markerOf = (store: Store): Entry | undefined => store.get(MARKER.resource, MARKER.object.metadata.name)

/**
 * Stores the initial objects if the store has no namespaces. This must run before the system namespaces are created.
 * The namespace `default` cannot be deleted, so a store without namespaces is new, or its first start was interrupted.
 */
export function storeInitialObjects({ store, now }: Core, { initialObjects }: ControlPlaneOptions): void {
  if (initialObjects === undefined || store.collection('namespaces').size > 0) return
  for (const { resource, object } of [...initialObjects(), MARKER]) {
    const key = keyOf(object.metadata.namespace, object.metadata.name)
    const metadata = {
      uid: randomUUID(),
      ...object.metadata,
      resourceVersion: '',
      creationTimestamp: formatTime(now()),
    }
    if (store.get(resource, key) === undefined) store.put(resource, key, { ...object, metadata }, undefined)
  }
}

export function hasInitialObjects(store: Store): boolean {
  return markerOf(store) !== undefined
}

/**
 * Calls `listener` once, as soon as the store has an object of one of the resources. Unchanged initial objects and the
 * Service `default/kubernetes` do not count.
 */
export function onFirstObject(store: Store, resources: readonly string[], listener: () => void): void {
  const initialRevision = markerOf(store)?.revision ?? 0
  const counts = (resource: string, { key, revision }: Entry): boolean =>
    revision > initialRevision && !(resource === 'services' && key === 'default/kubernetes')
  const stored = [...store.resources()].filter((resource) => resources.includes(resource))
  if (stored.some((resource) => [...store.collection(resource).entries()].some((entry) => counts(resource, entry)))) {
    listener()
    return
  }
  const stop = store.onEvent(({ resource, entry }) => {
    if (!resources.includes(resource) || !counts(resource, entry)) return
    stop()
    listener()
  })
}
