/** A rollout of the operator after which a simulated node cannot start pods, through the CLI and the stored schemas. */
import { expect, test } from 'vitest'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { startFastDemo } from '../../support/harness/fast-demo.ts'

test('a bad restart costs one node and no service, and --resume finishes it after the repair', async () => {
  await using cleanup = new AsyncDisposableStack()
  const demo = await startFastDemo(cleanup)
  const setBroken = (value: string | null) =>
    demo.patchNode('worker-1', { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: value } } })
  // A simulated node can report two boot IDs for one start, so the power cycles are counted.
  const bootsOf = (name: string) =>
    demo.history
      .filter(({ node }) => node.metadata.name === name)
      .map(({ node }) => node.metadata.annotations?.[NODE_ANNOTATIONS.power] === 'off')
      .filter((isOff, index, all) => isOff && !all[index - 1]).length
  const boots = () => ['worker-1', 'worker-2', 'worker-3'].map(bootsOf)
  const cordoned = () => demo.nodes.list().flatMap(({ metadata, spec }) => (spec?.unschedulable ? metadata.name : []))
  await demo.patchSpec({ nodeTimeout: '40s', pace: { canary: 'One', soakTime: '5s' } })
  await setBroken('true')

  const failed = await demo.operate('node rollout demo --restart --node worker-1 --node worker-2')
  expect(failed).toMatchObject({
    code: 9,
    output: expect.stringMatching(/^No workload went down\. Suspect: worker-1\.$/m),
  })
  expect(failed.message).not.toMatch(/Without a/)
  expect([boots(), cordoned(), (await demo.cluster()).status?.damage]).toEqual([[1, 0, 0], ['worker-1'], undefined])

  await setBroken(null)
  await demo.patchSpec({ nodeTimeout: null })
  expect((await demo.operate('node rollout demo --resume')).code).toBe(0)
  expect([boots(), cordoned()]).toEqual([[2, 1, 0], []])
  expect(await demo.cli('node rollout demo --resume')).toEqual({
    code: 11,
    output: expect.stringContaining('has done every node'),
  })
})
