import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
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

test('an upgrade is refused while an API server is pinned to the present version, which `/version` does not show', async () => {
  await using cleanup = new AsyncDisposableStack()
  const demo = await startFastDemo(cleanup)
  const minor = Number(demo.nodes.list()[0]!.status!.nodeInfo!.kubeletVersion!.split('.')[1])
  const command = ['kube-apiserver', `--emulated-version=kube=1.${minor}`]
  await demo.client.create(PODS, {
    metadata: { name: 'kube-apiserver-control-1', namespace: 'kube-system', labels: { component: 'kube-apiserver' } },
    spec: { containers: [{ name: 'kube-apiserver', image: 'kube-apiserver', command }] },
  })
  const plan = (version: string) => demo.cli(`cluster upgrade demo --to ${version} --dry-run`)
  expect(await plan(`v1.${minor + 1}.0`)).toEqual({ code: 11, output: expect.stringContaining(`emulate 1.${minor}`) })
  expect((await plan(`v1.${minor}.99`)).output).not.toContain('emulate')
})
