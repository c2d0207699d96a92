import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { startFastDemo } from '../../support/harness/fast-demo.ts'
import { until } from '../../support/run.ts'

test('the plan of an upgrade warns of a worker that would skip a minor version, which kubeadm does not support', async () => {
  await using cleanup = new AsyncDisposableStack()
  const demo = await startFastDemo(cleanup)
  const { metadata, status } = demo.nodes.list().find((node) => node.metadata.name.includes('worker'))!
  const minor = Number(status!.nodeInfo!.kubeletVersion!.split('.')[1])
  const plan = () => demo.cli(`cluster upgrade demo --to v1.${minor + 1}.0 --dry-run`)
  expect(await plan()).toEqual({ code: 0, output: expect.not.stringContaining('skips a minor version') })

  const body = { status: { nodeInfo: { kubeletVersion: `v1.${minor - 1}.9` } } }
  await demo.client.patch(NODES, { name: metadata.name }, { type: 'merge', body }, { subresource: 'status' })
  const warning = `skips a minor version for ${metadata.name} (v1.${minor - 1}.9), which kubeadm does not support`
  await until('the plan warns', async () => (await plan()).output.includes(warning))
})
