import { expect, test } from 'vitest'
import { visibleOperations } from './find-cluster.ts'

test('of operations from the same second, the one that ends last is listed first', () => {
  const operation = (name: string, finishedAt?: string) => ({
    metadata: { name, creationTimestamp: '2026-01-02T10:00:00Z' },
    spec: { clusterRef: { name: 'demo' } },
    status: { finishedAt },
  })
  const all = [operation('c', '2026-01-02T10:00:00Z'), operation('a'), operation('b', '2026-01-02T10:00:09Z')]
  const viewer = { rule: { clusters: [{ names: ['*'], verbs: ['view'] }] } }
  const listed = visibleOperations({ operations: { list: () => all } } as never, viewer as never)
  expect(listed.map(({ metadata }) => metadata.name)).toEqual(['a', 'b', 'c'])
})
