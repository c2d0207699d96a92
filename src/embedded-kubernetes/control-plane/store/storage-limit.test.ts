import { expect, test } from 'vitest'
import type { StoredObject } from '../registry/resource-definition.ts'
import { createMemoryPersistence, type Persistence } from './persistence.ts'
import { Store } from './store.ts'

const KB = 1000
const thing = (name: string, size: number): StoredObject => ({
  apiVersion: 'v1',
  kind: 'Thing',
  metadata: { name, uid: name, resourceVersion: '', creationTimestamp: '' },
  value: 'x'.repeat(size),
})

function limited(limitBytes: number, persistence: Persistence = createMemoryPersistence()) {
  const store = new Store({ persistence, watchHistory: 100, limitBytes, onError: () => undefined })
  const write = (name: string, size: number, resource = 'things') =>
    store.putWithinLimit(resource, name, thing(name, size), store.get(resource, name))
  return { store, write }
}

test('a full store refuses new and growing objects, changes nothing, and has room again after a deletion', () => {
  const { store, write } = limited(100 * KB)
  const big = write('big', 99 * KB)
  expect(() => write('new', 2 * KB)).toThrow('the cluster is full')
  expect(() => write('big', 105 * KB)).toThrow('the cluster is full')
  expect([store.revision, store.get('things', 'new')]).toEqual([1, undefined])
  store.remove('things', big)
  expect(write('new', 99 * KB).revision).toBe(3)
})

test('allows small updates beyond the limit, up to a reserve', () => {
  const { write } = limited(100 * KB)
  for (const size of [99, 103, 107]) write('big', size * KB)
  expect(() => write('big', 111 * KB)).toThrow('the cluster is full')
})

test('opens data that exceeds the limit, and allows small updates and shrinking', () => {
  const row = { resource: 'things', key: 'old', revision: 1, text: JSON.stringify(thing('old', 500 * KB)) }
  const { store, write } = limited(100 * KB, Object.assign(createMemoryPersistence(), { load: () => [row] }))
  expect(store.get('things', 'old')?.text).toBe(row.text)
  expect(() => write('new', 1)).toThrow('the cluster is full')
  write('old', 501 * KB)
  write('old', 50 * KB)
  expect(write('new', 1).key).toBe('new')
})

test('bounds the total history of all resources by trimming the largest', () => {
  const { store, write } = limited(Number.POSITIVE_INFINITY)
  write('small', 1, 'quiet')
  for (let index = 0; index < 20; index += 1) store.remove(`r${index}`, write('big', 4000 * KB, `r${index}`))
  const kept = [...store.resources()].reduce((sum, resource) => sum + store.collection(resource).historyBytes, 0)
  expect(kept).toBeLessThanOrEqual(128 << 20)
  expect(store.collection('quiet').eventsAfter(0)).toHaveLength(1)
})
