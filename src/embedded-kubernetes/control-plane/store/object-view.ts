import type { ObjectView, WatchScope } from '../../../base/object-view.ts'
import { keyOf } from './entry.ts'
import type { Store } from './store.ts'

export const viewOfStore = (store: Store, watches: () => WatchScope[]): ObjectView<object> => ({
  get: (resource, namespace, name) => store.get(resource, keyOf(namespace, name))?.object,
  list: (resource, namespace) =>
    Array.from(store.collection(resource).entries(keyOf(namespace, '')), ({ object }) => object),
  follow: (resource, listener) =>
    store.watch(resource, ({ type, entry, previous }) =>
      listener(type === 'DELETED' ? undefined : entry.object, previous?.object),
    ),
  watches,
})
