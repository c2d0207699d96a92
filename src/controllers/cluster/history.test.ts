import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { createMemoryKube } from '../../../test/support/fakes/memory-kube.ts'
import { withNodeOperationDefaults } from '../../api/v1alpha1/defaults.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { forgetOrphans, HISTORY_LIMIT, outdated } from './history.ts'

const operation = (n: number, phase: 'Succeeded' | 'Running' | 'Failed', finalizers: string[] = []): NodeOperation =>
  withNodeOperationDefaults({
    metadata: { uid: 'uid-1', name: `o${n}`, namespace: 'n', finalizers },
    spec: { type: 'Rollout', clusterRef: { name: 'prod' } },
    status: { phase, finishedAt: `2030-01-01T00:00:${String(n).padStart(2, '0')}Z` },
  })

test('ten operations that have ended are kept, the newest; those that run or hold something are never touched', () => {
  const ended = Array.from({ length: HISTORY_LIMIT + 2 }, (_, n) => operation(n, 'Succeeded'))
  const others = [operation(50, 'Running'), operation(0, 'Succeeded', ['held'])]
  expect(outdated([...others, ...ended]).map(({ metadata }) => metadata.name)).toEqual(['o1', 'o0'])
  expect(outdated(ended.slice(2))).toEqual([])
})

test('refused requests displace only each other', () => {
  const refused = Array.from({ length: HISTORY_LIMIT + 1 }, (_, n) => operation(n + 1, 'Failed'))
  expect(outdated([operation(0, 'Succeeded'), ...refused]).map(({ metadata }) => metadata.name)).toEqual(['o1'])
})

test('the operations of a deleted cluster are deleted too, but a failure and a Destroy stay readable for a while', async () => {
  const client = createMemoryKube()
  const finishedAt = '2030-01-01T00:00:00Z'
  const clock = new FakeClock(Date.parse(finishedAt))
  for (const [name, type, phase] of [
    ['done', 'Rollout', 'Succeeded'],
    ['failed', 'Rollout', 'Failed'],
    ['destroy', 'Destroy', 'Succeeded'],
    ['running', 'Rollout', 'Running'],
  ] as const) {
    const metadata = { name, namespace: 'n' }
    await client.create(
      NODE_OPERATIONS,
      withNodeOperationDefaults({ metadata, spec: { type, clusterRef: { name: 'prod' } } }),
    )
    const body = { status: { phase, finishedAt } }
    await client.patch(NODE_OPERATIONS, metadata, { type: 'merge', body }, { subresource: 'status' })
  }
  const stored = async () => (await client.list(NODE_OPERATIONS, {})).items
  const pass = async () => {
    const next = await forgetOrphans({ client, clock }, await stored())
    return { next, left: (await stored()).map(({ metadata }) => metadata.name).sort() }
  }

  const prod = { name: 'prod', namespace: 'n' }
  await client.create(MANAGED_CLUSTERS, { metadata: prod } as never)
  expect((await pass()).left).toHaveLength(4)
  await client.delete(MANAGED_CLUSTERS, prod)
  expect(await pass()).toEqual({ next: 300_000, left: ['destroy', 'failed', 'running'] })
  await clock.advance(300_000)
  expect(await pass()).toEqual({ next: 86_100_000, left: ['destroy', 'running'] })
  await clock.advance(86_100_000)
  expect(await pass()).toEqual({ next: undefined, left: ['running'] })
})
