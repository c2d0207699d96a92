import { expect, test } from 'vitest'
import { PODS } from '../../api/builtin/pod.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { CacheSize } from './cache-size.ts'

test('the estimate does not shrink while pods are replaced by ones that get their status later', async () => {
  const pending = { metadata: { name: 'web', uid: '1' } }
  const running = { ...pending, status: { message: 'x'.repeat(1_000) } }
  const server = {
    list: async () => ({ items: [running] }),
    watch: () => [
      { type: 'DELETED', object: running },
      { type: 'ADDED', object: pending },
      { type: 'MODIFIED', object: running },
    ],
  }
  const size = new CacheSize(() => undefined)
  const client = size.clientFor(server as unknown as KubeClient, { trim: (one) => one, keep: (one) => one })
  await client.list(PODS)
  const listed = size.bytes
  const sizes = []
  for await (const _event of client.watch(PODS, { resourceVersion: '1', signal: new AbortController().signal }))
    sizes.push(size.bytes)
  expect(listed).toBeGreaterThan(1_000)
  expect(sizes).toEqual([0, listed, listed])
})
